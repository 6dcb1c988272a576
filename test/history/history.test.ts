import { expect, test, vi } from 'vitest';
import { EventHistory } from '../../exporter/history/history.ts';
import type { ClusterEvent } from '../../exporter/model/event.ts';
import { logEvent } from '../../exporter/model/event-logging.ts';
import { describeEvent } from '../../exporter/model/event-text.ts';
import { HistoryDeliveries } from '../../exporter/peers/history-deliveries.ts';
import { log } from '../../exporter/util/log.ts';
import { buildEntry, exchange } from './builders.ts';

const link = (time: number, id: number): ClusterEvent => {
  return {
    time,
    kind: 'links',
    node: { id, name: `${id}` },
    others: [],
    numbers: [0],
    connected: false,
  };
};
const pause = (time: number): ClusterEvent => ({ time, kind: 'pause', seconds: 1 });

test('the last 1,000 events are kept, and important events longer', () => {
  const history = new EventHistory();
  history.record({ time: 0, kind: 'quorum', quorate: false });
  for (let i = 1; i < 1_100; i += 1) history.record(pause(i));
  expect(history.timeline.filter(({ kind }) => kind === 'pause')).toHaveLength(1_000);
  expect(history.timeline.at(-1)?.kind).toBe('quorum');
});

test('links that fail an hour apart are two events', () => {
  const history = new EventHistory();
  history.record(link(0, 2));
  history.record(link(3_600_000, 3));
  expect(history.timeline).toHaveLength(2);
});

test('an event that Pacemaker reports twice is recorded once', () => {
  const history = new EventHistory();
  const failed = {
    time: 1,
    kind: 'failed',
    resource: 'a',
    node: 'b',
    reason: '',
  } as const;
  history.recordServiceEvents([failed]);
  history.recordServiceEvents([{ ...failed }]);
  expect(history.timeline).toHaveLength(1);
});

test('a node failure is counted once, even if a peer reports it first', () => {
  const [first, second] = [new EventHistory(), new EventHistory()];
  for (const [i, history] of [first, second].entries()) {
    history.setLocalNodeId(i + 1);
    history.recordMembership(buildEntry(8, [1, 2, 3]));
  }
  first.recordMembership(buildEntry(12, [1, 2]));
  exchange(second, { 1: exchange(first, {}, 0) }, 0);
  second.recordMembership(buildEntry(12, [1, 2]));
  second.reportDerivedEvents();
  expect([1, 2, 3].map((id) => second.getFailureStats(id).failures)).toEqual([0, 0, 1]);
  expect(second.timeline).toMatchObject([{ kind: 'loss', node: { id: 3 } }]);
});

test('quorum changes within one ring, as a quorum device causes them, are recorded', () => {
  const history = new EventHistory();
  history.setLocalNodeId(1);
  for (const quorate of [true, true, false, false, true])
    history.recordMembership({ ...buildEntry(8, [1, 2]), quorate });
  expect(history.timeline.map((event) => describeEvent(event)[0])).toEqual([
    'Quorum gained',
    'Quorum lost',
  ]);
});

test('peers get the duration of a ring that was noticed together with the current one', () => {
  const history = new EventHistory();
  const startedAt = Date.now() - 15_000;
  history.setLocalNodeId(1);
  history.recordMembership({ ...buildEntry(8, [1]), startedAt });
  history.recordMembership({ ...buildEntry(12, [1, 2]), startedAt });
  expect(history.getSharedHistory().records).toMatchObject([
    { position: 12, durationMs: 0 },
    { position: 8, durationMs: expect.toSatisfy((ms) => ms > 14_000) },
  ]);
});

test('a local loss of quorum is logged with a priority that makes journald flush', () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.stubEnv('JOURNAL_STREAM', '8:1');
  logEvent({ time: Date.now(), kind: 'quorum', quorate: false });
  expect(write).toHaveBeenCalledWith(
    expect.stringMatching(/^<2>time=.* msg="Quorum lost"\n$/),
  );
  logEvent({
    time: 0,
    kind: 'quorum',
    quorate: false,
    from: { id: 2, name: 'node2', time: 0 },
  });
  expect(write).toHaveBeenLastCalledWith(expect.stringMatching(/^time=/));
  vi.unstubAllEnvs();
  write.mockRestore();
});

test('a loss of quorum is logged as critical, and its return as information', () => {
  const [critical, info] = [
    vi.spyOn(log, 'critical').mockReturnValue(),
    vi.spyOn(log, 'info').mockReturnValue(),
  ];
  logEvent({ time: 0, kind: 'quorum', quorate: false });
  logEvent({ time: 0, kind: 'quorum', quorate: true });
  expect([critical.mock.calls.length, info.mock.calls.length]).toEqual([1, 1]);
});

test('a join that is both stored by an older version and derived appears once', () => {
  const history = new EventHistory();
  const joined = [{ id: 3, name: '3' }];
  history.record({ time: Date.now() - 4_000, kind: 'membership', joined, left: [] });
  history.setLocalNodeId(1);
  history.recordMembership(buildEntry(8, [1, 2]));
  history.recordMembership(buildEntry(12, [1, 2, 3]));
  expect(history.timeline.map((event) => describeEvent(event)[0])).toEqual([
    '3 joined',
  ]);
});

test('a start that two exporters noticed at different times appears once, and the next start again', () => {
  const [local, peer] = [new EventHistory(), new EventHistory()];
  const event = (kind: 'started' | 'stopped', age: number) =>
    ({ kind, time: Date.now() - age, resource: 'vm:103', node: 'pve1' }) as const;
  for (const history of [local, peer])
    history.recordServiceEvents([event('stopped', 60_000)]);
  local.recordServiceEvents([event('started', 20_000)]);
  peer.recordServiceEvents([event('started', 10_000)]);
  exchange(local, { 2: exchange(peer, {}, 0) }, 0);
  local.recordServiceEvents([event('stopped', 2_000), event('started', 1_000)]);
  expect(local.timeline.map(({ kind }) => kind).join(' ')).toBe(
    'started stopped started stopped',
  );
});

test('a witnessed fencing reaches a peer, and appears once if both nodes have dated it', () => {
  const [local, peer] = [new EventHistory(), new EventHistory()];
  const fenced = { kind: 'fenced', node: 'node3', by: 'node1' } as const;
  const old = { ...fenced, node: 'node2', time: 1_000 };
  const time = Date.now();
  peer.recordServiceEvents([old]);
  peer.recordServiceEvents([old, { ...fenced, time }]);
  exchange(local, { 2: exchange(peer) });
  expect(local.timeline).toMatchObject([{ ...fenced, time }]);
  local.recordServiceEvents([{ ...fenced, time: time + 1_000 }]);
  expect(local.timeline).toHaveLength(1);
});

test('a failed stop just after a failed monitor is a separate event', () => {
  const history = new EventHistory();
  const failure = (reason: string, time: number) =>
    ({ kind: 'failed', time, resource: 'web', node: 'node1', reason }) as const;
  history.recordServiceEvents([
    failure('monitor: not running', 1_000),
    failure('stop: error', 3_000),
  ]);
  expect(history.timeline).toHaveLength(2);
});

test('a failure is dated at its end, and operations within a second follow their call numbers', () => {
  const history = new EventHistory();
  const operation = { resource: 'web', node: 'node1' };
  history.recordServiceEvents([
    { ...operation, kind: 'stopped', time: 21_000, call: 8 },
    {
      ...operation,
      kind: 'failed',
      time: 1_000,
      durationMs: 20_400,
      call: 7,
      reason: '',
    },
  ]);
  expect(history.timeline).toMatchObject([
    { kind: 'stopped', time: 21_401 },
    { kind: 'failed', time: 21_400 },
  ]);
});

test('a node that has just joined does not claim an earlier fencing for its own ring', () => {
  const history = new EventHistory();
  history.setLocalNodeId(3);
  history.recordMembership(buildEntry(26, [1, 2, 3]));
  const time = Date.now() - 5_000;
  const started = { time, kind: 'started', resource: 'web', node: '1' } as const;
  history.recordServiceEvents([started]);
  history.recordServiceEvents([started, { time, kind: 'fenced', node: '3', by: '2' }]);
  expect(history.timeline.find(({ kind }) => kind === 'fenced')?.time).toBe(time);
});

test("a witness sends its version of a fencing, although a later node's has been delivered", () => {
  const fencing = { time: 1, kind: 'fenced', node: '3', by: '2', clock: 'a' } as const;
  const seenIn = (ring: string) => ({
    records: [],
    events: [{ ...fencing, seen: { ring, afterMs: 1 } }],
  });
  const peers = new Map([[3, { boot: 'b' }]]);
  const deliveries = new HistoryDeliveries();
  deliveries.record(seenIn('26/1'), peers);
  expect(deliveries.listUndelivered(seenIn('26/1'), peers)).toEqual([]);
  expect(deliveries.listUndelivered(seenIn('17/1'), peers)).toHaveLength(1);
});

test('a status from just before a start does not say that the resource went down after it', () => {
  const history = new EventHistory();
  const resource = { resource: 'fs', node: '1' };
  history.recordServiceEvents([{ time: 51_000, kind: 'started', ...resource }]);
  history.record({ time: 51_600, kind: 'unavailable', ...resource });
  history.record({ time: 90_000, kind: 'unavailable', ...resource });
  expect(history.timeline.map(({ time }) => time)).toEqual([90_000, 51_000]);
});
