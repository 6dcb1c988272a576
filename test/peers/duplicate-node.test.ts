import { expect, test } from 'vitest';
import { listProblems } from '../../exporter/health/evaluate.ts';
import { corosync, pass, read } from '../support/simulation.ts';

const encodeReport = (bootId: string, uptimeSeconds: number) =>
  JSON.stringify({
    quorate: true,
    down: {},
    notReady: [],
    boot: bootId,
    age: uptimeSeconds,
  });

const listDuplicateNodes = async () =>
  listProblems(await read())
    .filter(({ check }) => check.id === 'CorosyncDuplicateNode')
    .map(({ labels }) => labels.node);

test.each([
  [
    'a machine that booted while its node was still a member is a duplicate',
    60,
    ['node2'],
  ],
  ['a node that booted during its absence is not a duplicate', 20, []],
])('%s', async (_, uptimeSeconds, expected) => {
  corosync.deliver(2, encodeReport('first', 5_000));
  await read();
  await pass(5);
  await read();
  corosync.join([1, 3, 4, 5]);
  await pass(30);
  corosync.join([1, 2, 3, 4, 5]);
  corosync.deliver(2, encodeReport('second', uptimeSeconds));
  await pass(1);
  expect(await listDuplicateNodes()).toEqual(expected);
});

test('a node that was alone, and may have been paused, reports no duplicate', async () => {
  corosync.deliver(2, encodeReport('first', 5_000));
  await read();
  corosync.join([1]);
  corosync.join([1, 2, 3, 4, 5]);
  corosync.deliver(2, encodeReport('second', 600));
  await pass(1);
  expect(await listDuplicateNodes()).toEqual([]);
});
