import { expect, test } from 'vitest';
import { changes, corosync, pass, read } from '../support/simulation.ts';

test('the poll loop wakes for a quorum event that no other event accompanies', async () => {
  await read();
  corosync.announceMembers([1]);
  await pass(3);
  changes.length = 0;
  corosync.announceQuorum();
  await pass(1);
  expect(changes).toContainEqual(
    expect.objectContaining({ kind: 'quorum', quorate: false }),
  );
});
