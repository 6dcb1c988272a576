import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { EventHistory } from '../../exporter/history/history.ts';
import { CorosyncExitDetector } from '../../exporter/history/recording/corosync-exit.ts';
import { isNodeDeparture } from '../../exporter/model/event.ts';
import { describeEvent } from '../../exporter/model/event-text.ts';
import { buildEntry, buildPeerRecord, buildSync, exchange } from './builders.ts';

// Both clocks advance together. A step of the wall clock alone can count as a correction.
beforeEach(() => void vi.useFakeTimers({ toFake: ['Date', 'performance'] }));
afterEach(() => vi.useRealTimers());

const never = new Promise<number>(() => {});

test.each([
  ['is removed', 1, Number.NaN, true],
  ['is left behind', 1, 1, false],
  ['was never visible', Number.NaN, Number.NaN, false],
  ['cannot be read in time', 1, never, false],
])(
  'an exit of Corosync is judged by its PID file, which %s',
  async (_, before, after, isClean) => {
    const times = [before, after];
    const detector = new CorosyncExitDetector({
      readChangeTime: async () => times.shift(),
    });
    expect(await detector.hasStoppedCleanly({ time: 2, up: true })).toBe(false);
    expect(
      await detector.hasStoppedCleanly({ time: 3, up: false, outage: 'stopped' }),
    ).toBe(isClean);
  },
);

test('a missing PID file proves no clean stop if another Corosync has formed a ring since', async () => {
  const times = [1, Number.NaN];
  const detector = new CorosyncExitDetector({
    readChangeTime: async () => times.shift(),
  });
  await detector.hasStoppedCleanly({ time: 2, up: true });
  const offlineNode = { name: 'node1', ranUnobservedAt: 3 };
  expect(
    await detector.hasStoppedCleanly({
      time: 4,
      up: false,
      outage: 'stopped',
      offlineNode,
    }),
  ).toBe(false);
});

const listDepartures = (history: EventHistory) =>
  history.timeline.filter(isNodeDeparture).map((event) => describeEvent(event)[0]);

test('a stop during a membership change is clean, although that ring is recorded later', () => {
  const history = new EventHistory();
  history.setLocalNodeId(2);
  history.recordMembership(buildEntry(8, [1, 2, 3]));
  const unfinished = { ...buildEntry(12, [2, 3]), quorate: false };
  history.record({ time: Date.now(), kind: 'down', problem: 'stopped' });
  history.recordCorosyncStopped();
  vi.advanceTimersByTime(600_000);
  history.recordMembership(unfinished);
  const restart = { predatesConnection: true, followsRestart: true };
  history.recordMembership({ ...buildEntry(16, [1, 2, 3]), ...restart });
  expect(listDepartures(history)).toContain('Corosync stopped on 2');
});

test('a stop is clean, although the exporter has missed the last ring before it', () => {
  const history = new EventHistory();
  history.setLocalNodeId(1);
  const stopped = { durationMs: 2_000, corosyncStopped: true };
  const record = { ...buildPeerRecord(4, 8, [1, 2, 3, 4, 5], 'b'), ...stopped };
  for (const [i, members] of [
    [1, 2, 3, 4, 5],
    [1, 2, 3, 4],
    [1, 2, 3],
  ].entries()) {
    history.recordMembership(buildEntry(8 + 4 * i, members));
    vi.advanceTimersByTime(1_500);
  }
  exchange(history, { 2: buildSync([record]) });
  expect(listDepartures(history)).toEqual([
    'Corosync stopped on 4',
    '5 left unexpectedly',
  ]);
});

test('a node that is started last after a stop of the cluster has not failed', () => {
  const history = new EventHistory();
  history.setLocalNodeId(1);
  history.recordMembership(buildEntry(8, [1, 2, 3]));
  history.recordCorosyncStopped();
  vi.advanceTimersByTime(60_000);
  const restart = { predatesConnection: true, followsRestart: true };
  history.recordMembership({ ...buildEntry(12, [1, 2]), ...restart });
  expect(listDepartures(history)).toEqual(['3 left', 'Corosync stopped on 1']);
});

test('a Corosync that is killed has failed, although it is back before the others miss it', () => {
  const history = new EventHistory();
  history.setLocalNodeId(1);
  history.recordMembership(buildEntry(8, [1, 2, 3]));
  const records = [buildPeerRecord(3, 8, [1, 2, 3], 'b')];
  vi.advanceTimersByTime(60_000);
  const restart = { quorate: false, corosyncRestarted: true, startMissed: true };
  records.push({ ...buildPeerRecord(3, 12, [3], 'b'), ...restart });
  vi.advanceTimersByTime(2_000);
  history.recordMembership({ ...buildEntry(15, [1, 2]), departures: { 3: {} } });
  history.recordMembership(buildEntry(16, [1, 2, 3]));
  exchange(history, { 3: buildSync(records) });
  expect(listDepartures(history)).toEqual(['3 left because Corosync exited']);
});

test('a Corosync that starts again does not date the stop of another node', () => {
  const history = new EventHistory();
  history.setLocalNodeId(1);
  history.recordMembership(buildEntry(8, [1, 2]));
  history.recordCorosyncStopped();
  const stopped = { ...buildPeerRecord(2, 8, [1, 2], 'b'), corosyncStopped: true };
  vi.advanceTimersByTime(600_000);
  const restart = { quorate: false, followsRestart: true, departures: { 2: {} } };
  history.recordMembership({ ...buildEntry(12, [1]), ...restart });
  vi.advanceTimersByTime(5_000);
  history.recordMembership(buildEntry(16, [1, 2]));
  const restarted = { ...buildPeerRecord(2, 16, [1, 2], 'b'), corosyncRestarted: true };
  exchange(history, { 2: buildSync([stopped, restarted]) });
  expect(history.timeline.filter(isNodeDeparture)).toMatchObject(
    Array(2).fill({ evidence: { wasClusterStopped: true } }),
  );
});
