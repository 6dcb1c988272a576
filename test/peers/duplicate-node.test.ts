import { expect, test } from 'vitest';
import { listProblems } from '../../exporter/health/evaluate.ts';
import { corosync, pass, read } from '../support/simulation.ts';

const view = (boot: string, age: number) =>
  JSON.stringify({ quorate: true, down: {}, notReady: [], boot, age });

test.each([
  ['a copy of a node had booted while the node was there', 60, true],
  ['a node that has rebooted is still the same', 20, false],
])('%s', async (_, age, isCopy) => {
  corosync.deliver(2, view('first', 5_000));
  await read();
  await pass(5);
  await read();
  corosync.join([1, 3, 4, 5]);
  await pass(30);
  corosync.join([1, 2, 3, 4, 5]);
  corosync.deliver(2, view('second', age));
  await pass(1);
  const twice = expect.objectContaining({ about: 'node2', what: 'is there twice' });
  const problems = listProblems(await read());
  if (isCopy) expect(problems).toContainEqual(twice);
  else expect(problems).not.toContainEqual(twice);
});

test('a node that was paused accuses nobody', async () => {
  corosync.deliver(2, view('first', 5_000));
  await read();
  corosync.join([1]);
  corosync.join([1, 2, 3, 4, 5]);
  corosync.deliver(2, view('second', 600));
  await pass(1);
  const twice = expect.objectContaining({ what: 'is there twice' });
  expect(listProblems(await read())).not.toContainEqual(twice);
});
