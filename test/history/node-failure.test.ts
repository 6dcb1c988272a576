import { expect, test } from 'vitest';
import { EventHistory } from '../../exporter/history/history.ts';
import { CpgReason } from '../../src/index.ts';
import { corosync, pass, read } from '../support/simulation.ts';

test('a node that fails soon after a restart of its exporter counts as failed', async () => {
  corosync.stopExporter(5, CpgReason.CPG_REASON_PROCDOWN);
  corosync.startExporter(5);
  await pass(2);
  corosync.join([1, 2, 3, 4]);
  await pass(2);
  expect((await read()).events).toMatchObject([{ kind: 'loss', node: { id: 5 } }]);
});

test('a failure stays in the history when its membership records are pruned', async () => {
  const history = new EventHistory({});
  history.setLocalNodeId(1);
  const enter = async (sequence: number, members: number[], departures = {}) => {
    history.recordMembership({
      sequence,
      representative: 1,
      members,
      departures,
      quorate: true,
      startedAt: Date.now(),
    });
    await pass(10);
  };
  await enter(100, [1, 2, 3]);
  await enter(104, [1, 2], { 3: {} });
  await enter(108, [1, 2, 3]);
  // When the ring numbers start again, all earlier records are deleted.
  await enter(4, [1, 2, 3]);
  expect(history.timeline.filter(({ kind }) => kind === 'loss')).toMatchObject([
    { node: { id: 3 } },
  ]);
});
