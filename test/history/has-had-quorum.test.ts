import { expect, test } from 'vitest';
import { MembershipLog } from '../../exporter/history/recording/membership-log.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';

/** Returns the history of a node that has lost quorum, and whose Corosync was then stopped. */
function stopWithoutQuorum() {
  const store = new HistoryStore();
  const log = new MembershipLog(store);
  let sequence = 0;
  const enterRing = (members, agoMs, options = {}) => {
    sequence += 4;
    const startedAt = Date.now() - agoMs;
    log.append(1, {
      sequence,
      representative: 1,
      members,
      quorate: members.length > 2,
      startedAt,
      quorumReportedAt: startedAt,
      ...options,
    });
  };
  enterRing([1, 2, 3, 4, 5], 900_000);
  enterRing([1, 2], 600_000);
  log.noteCorosyncStopped();
  return { store, enterRing };
}

test('a clean stop of Corosync does not undo that the node has had quorum', () => {
  expect(stopWithoutQuorum().store.hasHadQuorum).toBe(true);
});

test('a ring that began just before the exit is not a new start', () => {
  const { store, enterRing } = stopWithoutQuorum();
  enterRing([1], 100);
  expect(store.hasHadQuorum).toBe(true);
});

test('a start counts, although the exporter was restarted while Corosync was stopped', () => {
  const { store, enterRing } = stopWithoutQuorum();
  enterRing([1], 0, { predatesConnection: true });
  expect(store.hasHadQuorum).toBe(false);
});
