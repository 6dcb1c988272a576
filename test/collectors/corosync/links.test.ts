import { expect, test } from 'vitest';
import { setLink } from '../../../exporter/demo/scenario.ts';
import { listProblems } from '../../../exporter/health/evaluate.ts';
import { CsError } from '../../../src/index.ts';
import { corosync, pass, read } from '../../support/simulation.ts';
import { buildCluster } from '../../support/states.ts';

test('links that cannot be read are not reported to the others', async () => {
  setLink(corosync, 2, 0, false);
  await pass(3);
  expect((await read()).views[1]?.down).toEqual({ 2: [0] });
  corosync.condition = 'stopped';
  corosync.refusals.set('cmap_stats', CsError.CS_ERR_NO_SPACE);
  corosync.condition = 'running';
  await pass(10);
  expect((await read()).views[1]?.down).toBeUndefined();
});

test('links that fail again between two reads are listed once', async () => {
  for (const connected of [false, true, false]) {
    for (const id of [2, 3]) setLink(corosync, id, 0, connected);
    if (!connected) await pass(3);
  }
  const [change] = (await read()).changes;
  expect(change).toMatchObject({
    kind: 'links',
    node: { id: 2 },
    others: [{ id: 3 }],
    connected: false,
  });
});

test('the newest change of a link that flaps is its state', async () => {
  for (const connected of [false, true, false]) {
    setLink(corosync, 2, 0, connected);
    await pass(2);
  }
  expect((await read()).changes[0]).toMatchObject({ kind: 'links', connected: false });
});

test('links that go down together are one change, and do not push out the loss of quorum', async () => {
  for (const id of [2, 3, 4, 5]) {
    for (const number of [0, 1]) setLink(corosync, id, number, false);
    await pass(1);
  }
  const { changes } = await read();
  expect(changes).toHaveLength(1);
  expect(changes[0]).toMatchObject({
    kind: 'links',
    node: { id: 2 },
    others: [{ id: 3 }, { id: 4 }, { id: 5 }],
  });
});

test('a link of one node, or of all, is one problem', () => {
  const broken = (nodes: number, ...pairs: (readonly [number, number])[]) =>
    listProblems(buildCluster({ nodes, broken: pairs }))
      .filter(({ severity }) => severity === 'warning')
      .map(({ about }) => about);
  expect(broken(4, [1, 3], [2, 3], [3, 4])).toEqual(['Link 0 of node3']);
  expect(broken(3, [1, 2], [1, 3], [2, 3])).toEqual(['Link 0']);
  expect(broken(2, [1, 2])).toEqual(['Link 0 between node1 and node2']);
  expect(broken(5, [1, 2], [1, 3], [1, 4], [1, 5], [2, 3])).toEqual(['Link 0']);
});
