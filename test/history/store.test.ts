import { execFileSync } from 'node:child_process';
import {
  lstatSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { formatHistoryFile } from '../../exporter/formats/history-file.ts';
import { bootId } from '../../exporter/history/clocks/clock.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import { renderPage } from '../../exporter/http/status-page/page.ts';
import { describeEvent } from '../../exporter/model/event-text.ts';
import { log } from '../../exporter/util/log.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { buildCluster } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';
import { buildEntry, buildPeerRecord, buildSync, exchange } from './builders.ts';

const node = (id: number) => ({ id, name: `node${id}` });
const minute = 60_000;

let count = 0;
/** Creates a state directory, optionally with a history file. */
function createStateDir(text?: string): string {
  const path = join(tempDir, `state-${++count}`);
  mkdirSync(path);
  if (text !== undefined) writeFileSync(join(path, 'story'), text);
  return path;
}
/** The timeout is long because other tests can keep the disk busy. */
const eventually = (check: () => void) => vi.waitFor(check, 20_000);
const readHistoryFile = (path: string) => readFileSync(join(path, 'story'), 'utf8');

test('a file of version 0.4.0 is read completely', () => {
  const text = readFileSync('test/contracts/stored-data/history-1', 'utf8');
  const { events, records, since } = new HistoryStore(text);
  expect(since).toBe(1_798_000_000_000);
  expect(events.map(({ kind }) => kind)).toEqual([
    'down',
    'quorum',
    'membership',
    'links',
    'pause',
    'loss',
    'started',
    'promoted',
    'failed',
    'fenced',
    'fencingFailed',
  ]);
  expect(records).toMatchObject([
    { nodeId: 1, bootId: '3b0a5d2e', startedAt: 1_798_000_200_000, services: ['web'] },
  ]);
});

test('a file of version 0.5.0 is read completely, and an upgrade without a reboot is no crash', async () => {
  const text = readFileSync('test/contracts/stored-data/history-1-reboots', 'utf8');
  const written = new Set(text.match(/.*"kind".*/g));
  expect(new HistoryStore(text).events).toHaveLength(written.size);
  const sharedRings = [];
  for (const last of ['01ba4c7e', bootId]) {
    const path = createStateDir(text.replaceAll('01ba4c7e', last));
    const history = new EventHistory({
      store: await HistoryStore.open(path),
      resolveNode: node,
    });
    history.setLocalNodeId(2);
    history.recordMembership({
      ...buildEntry(800, [1, 2, 3]),
      predatesConnection: true,
    });
    const { records } = exchange(history, {}, 0);
    sharedRings.push(records?.map(({ position }) => position));
    const ids = history.timeline.map((event) => ('id' in event ? event.id : ''));
    expect(ids.includes('2 after 0/2')).toBe(last !== bootId);
  }
  expect(sharedRings).toEqual([[800, 0], [800]]);
});

test('after an upgrade and a crash, the history has the old events and the crash', async () => {
  const path = createStateDir(
    readFileSync('test/contracts/stored-data/history-1', 'utf8'),
  );
  const history = new EventHistory({
    store: await HistoryStore.open(path),
    resolveNode: node,
  });
  history.setLocalNodeId(1);
  history.recordMembership(buildEntry(8, [1]));
  exchange(history, { 2: buildSync([]) }, 0);
  const titles = history.timeline.map((event) => describeEvent(event)[0]);
  expect(titles).toHaveLength(13);
  expect(titles).toEqual(
    expect.arrayContaining([
      'node1 probably crashed or lost power',
      'node3 was fenced by node1',
    ]),
  );
  expect(history.timeline.find(({ time }) => time === 1_798_000_200_001)).toMatchObject(
    {
      died: true,
      resources: ['web'],
      pressure: { memory: 93 },
    },
  );
  // The file is rewritten in format 3, with the same contents.
  await eventually(() =>
    expect(readHistoryFile(path)).toMatch(/"format":3.*"ring":8/s),
  );
  const { events: kept, records } = new HistoryStore(readHistoryFile(path));
  expect([kept.length, records.length]).toEqual([11, 2]);
});

test('the exporter starts and the status page renders, whatever the file contains', async () => {
  const kind = fc.constantFrom(
    'loss',
    'links',
    'membership',
    'quorum',
    'down',
    'pause',
    'failed',
    'toString',
  );
  const nodes = fc.array(fc.oneof(fc.constant(node(1)), fc.anything()), {
    maxLength: 2,
  });
  const value = fc.oneof(fc.constant(node(2)), nodes, fc.anything());
  const keys = [
    'node',
    'nodes',
    'others',
    'joined',
    'left',
    'numbers',
    'resources',
    'problem',
    'from',
    'pressure',
  ];
  const record = fc.record({
    time: fc.nat(),
    kind,
    ...Object.fromEntries(keys.map((key) => [key, value])),
  });
  const validLines = readFileSync('test/contracts/stored-data/history-1', 'utf8')
    .trim()
    .split('\n');
  const damaged = fc
    .tuple(fc.constantFrom(...validLines), fc.constantFrom(...keys), value)
    .map(([valid, key, any]) => ({ ...JSON.parse(valid), [key]: any }));
  const line = fc.oneof(
    fc.string(),
    fc.anything().map((any) => `${JSON.stringify(any)}`),
    record.map((any) => JSON.stringify(any)),
    damaged.map((any) => JSON.stringify(any)),
  );
  let read = 0;
  await fc.assert(
    fc.property(fc.array(line), (all) => {
      const { timeline } = new EventHistory({
        store: new HistoryStore(all.join('\n')),
      });
      read += timeline.length;
      expect(renderPage(buildCluster({ events: timeline }))).toContain('History');
    }),
    { seed: 37, numRuns: scaleRuns(600) },
  );
  expect(read).toBeGreaterThan(10);
});

test('a restart changes neither the history nor the age of a node failure', async () => {
  const path = createStateDir();
  const before = new EventHistory({ store: await HistoryStore.open(path) });
  before.setLocalNodeId(1);
  before.recordMembership(buildEntry(8, [1, 2, 3]));
  before.recordMembership(buildEntry(12, [1, 2]));
  before.record({ time: Date.now() - 3 * minute, kind: 'pause', seconds: 2 });
  before.recordServiceEvents([
    { time: 5, kind: 'failed', resource: 'web', node: 'node3', reason: 'No such file' },
  ]);
  await eventually(() => expect(readHistoryFile(path)).toContain('No such file'));

  vi.setSystemTime(Date.now() + 10 * minute);
  const after = new EventHistory({ store: await HistoryStore.open(path) });
  expect(after.timeline).toEqual(before.timeline);
  after.setLocalNodeId(1);
  after.reportDerivedEvents();
  expect(after.getFailureStats(3).failures).toBe(0);
  expect(after.getFailureStats(3).failureAgeSeconds).toBeCloseTo(600, -1);
  after.recordServiceEvents([
    { time: 5, kind: 'failed', resource: 'web', node: 'node3', reason: 'No such file' },
  ]);
  expect(after.timeline).toHaveLength(3);
  vi.useRealTimers();
});

test('a new membership is in the timeline and in the next message, also after both were read', () => {
  const history = new EventHistory({ resolveNode: node });
  history.setLocalNodeId(1);
  const rings = [
    [1, 2, 3],
    [1, 2, 3],
    [1, 2],
    [1, 2],
  ].map((members, i) => {
    history.recordMembership(buildEntry(8 + 4 * i, members));
    return exchange(history).records[0]?.position;
  });
  expect(rings).toEqual([8, 12, 16, 20]);
  expect(history.timeline).toMatchObject([{ kind: 'loss' }]);
});

test("a local event reaches a peer once, converted to the peer's clock", () => {
  const [sender, receiver] = [
    new EventHistory(),
    new EventHistory({ resolveNode: node }),
  ];
  sender.record({ time: 5, kind: 'pause', seconds: 20.9 });
  receiver.setLocalNodeId(1);
  receiver.receiveClocks(3, { sentAt: 0, clockLeads: { 1: 3_600 } }, 60 * minute);
  for (let i = 0; i < 2; i += 1)
    exchange(receiver, { 3: { ...exchange(sender, {}, 0), sentAt: 0 } }, 60 * minute);
  const received = receiver.timeline.map((event) => [
    event.time,
    describeEvent(event)[0],
  ]);
  expect(received).toEqual([
    [60 * minute + 5, 'Corosync on node3 was not scheduled for 20.9 s'],
  ]);
  expect(exchange(receiver, {}, 0).events).toEqual([]);
});

test('the file stays small after 8,000 events without a restart', {
  tags: 'slow',
}, async () => {
  const path = createStateDir();
  const store = await HistoryStore.open(path);
  const history = new EventHistory({ store });
  history.record({ time: 1, kind: 'quorum', quorate: false });
  for (let i = 2; i < 8_000; i += 1) {
    history.record({
      time: i,
      kind: 'failed',
      resource: 'web',
      node: 'node1',
      reason: 'x'.repeat(150),
    });
    if (i % 200 === 0) await store.pendingWrite;
  }
  await eventually(() => expect(readHistoryFile(path)).toContain('"time":7999'));
  expect(statSync(join(path, 'story')).size).toBeLessThan(600_000);
  const { events: kept } = new HistoryStore(readHistoryFile(path));
  expect(kept.filter(({ kind }) => kind === 'quorum')).toHaveLength(1);
});

test('a failed write is logged once, and the next write restores the missing events', async () => {
  const warn = vi.spyOn(log, 'warn').mockClear().mockReturnValue();
  const path = createStateDir();
  const history = new EventHistory({ store: await HistoryStore.open(path) });
  history.record({ time: 1, kind: 'quorum', quorate: false });
  await eventually(() => expect(readHistoryFile(path)).toContain('quorum'));
  renameSync(path, `${path}-moved`);
  history.record({ time: 2, kind: 'up' });
  await eventually(() => expect(warn).toHaveBeenCalled());
  renameSync(`${path}-moved`, path);
  history.record({ time: 3, kind: 'pause', seconds: 2 });
  await eventually(() =>
    expect(readHistoryFile(path)).toMatch(/quorum.*\n.*"up".*\n.*pause/s),
  );
  expect(warn).toHaveBeenCalledOnce();
});

test('a failed write is reported until its repetition succeeds, which needs no new event', async () => {
  vi.spyOn(log, 'warn').mockReturnValue();
  const path = createStateDir();
  const store = await HistoryStore.open(path);
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  rmSync(path, { recursive: true });
  store.putEvent({ time: 1, kind: 'up' });
  await store.pendingWrite;
  const { error } = store;
  mkdirSync(path);
  vi.advanceTimersByTime(30_000).useRealTimers();
  await store.pendingWrite;
  expect([error, store.error]).toEqual([expect.stringContaining('ENOENT'), undefined]);
  expect(readHistoryFile(path)).toContain('"up"');
});

const ownRecord = (position: number, boot = bootId) => ({
  ...buildPeerRecord(1, position, [1], boot),
  startedAt: 5,
  startUptimeSeconds: 1,
});

test.each<[string, (store: HistoryStore) => void, string]>([
  [
    'two events',
    (store) => [2, 3].map((time) => store.putEvent({ time, kind: 'up' })),
    '1 2 3; 4 8',
  ],
  [
    'a deletion',
    (store) => store.deleteRecords(({ position }) => position === 4),
    '1; 8',
  ],
  [
    'a change of its events',
    (store) => store.replaceEvents((event) => ({ ...event, time: 2 })),
    '2; 4 8',
  ],
])('the file is up to date after %s', async (_, change, expected) => {
  const path = createStateDir();
  const store = await HistoryStore.open(path);
  store.putEvent({ time: 1, kind: 'up' });
  for (const position of [4, 8]) store.putRecord(ownRecord(position));
  await store.pendingWrite;
  change(store);
  expect(store.error).toBeUndefined();
  await store.pendingWrite;
  const { events, records } = new HistoryStore(readHistoryFile(path));
  expect(
    `${events.map(({ time }) => time).join(' ')}; ${records.map(({ position }) => position).join(' ')}`,
  ).toBe(expected);
});

test('a corrected clock moves only the times of this boot', () => {
  vi.useFakeTimers({ toFake: ['Date', 'performance'], now: 10 * minute });
  const store = new HistoryStore();
  store.putEvent({ time: 5, kind: 'up', clock: bootId });
  store.putEvent({ time: 6, kind: 'up', clock: 'earlier' });
  for (const record of [ownRecord(4, 'earlier'), ownRecord(8)]) store.putRecord(record);
  vi.setSystemTime(9 * minute);
  store.applyClockCorrection();
  vi.useRealTimers();
  expect(store.events.map(({ time }) => time)).toEqual([5 - minute, 6]);
  expect(store.records).toMatchObject([
    { startedAt: 5 },
    { startedAt: 5 - minute, clockCorrections: 1 },
  ]);
});

test.each([true, false])(
  'an exit is recorded as a possible shutdown, unless the node keeps running: %s',
  async (keepsRunning) => {
    const store = new HistoryStore();
    store.putRecord(ownRecord(8));
    await store.recordExit(Promise.resolve(keepsRunning));
    expect(store.currentRecord?.exitedForShutdown).toBe(!keepsRunning);
  },
);

test('a ring that is recorded while the exporter exits also shows that exit', async () => {
  const store = new HistoryStore();
  store.putRecord(ownRecord(8));
  await store.recordExit(Promise.resolve(false));
  store.putRecord(ownRecord(12));
  expect(store.currentRecord).toMatchObject({ position: 12, exitedForShutdown: true });
});

test('a record that was made before the file could be read continues the stored one', async () => {
  vi.spyOn(log, 'warn').mockReturnValue();
  const earlier = new HistoryStore();
  earlier.putRecord({ ...ownRecord(8), durationMs: 10, exitedForShutdown: true });
  const file = join(createStateDir(), 'story');
  symlinkSync(file, file);
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  const store = await HistoryStore.open(dirname(file));
  store.putRecord({
    ...ownRecord(8),
    startedAt: 105,
    durationMs: 20,
    corosyncStopped: true,
  });
  store.putRecord(ownRecord(12));
  rmSync(file);
  writeFileSync(file, formatHistoryFile(earlier));
  vi.advanceTimersByTime(30_000).useRealTimers();
  await eventually(() => expect(store.error).toBeUndefined());
  await store.pendingWrite;
  expect(store.records).toMatchObject([
    {
      startedAt: 5,
      durationMs: 120,
      corosyncStopped: true,
      exitedForShutdown: undefined,
    },
    { position: 12 },
  ]);
});

test('events that are recorded during a brief write failure are stored once', async () => {
  vi.spyOn(log, 'warn').mockReturnValue();
  const path = createStateDir();
  const store = await HistoryStore.open(path);
  const history = new EventHistory({ store });
  history.record({ time: 1, kind: 'pause', seconds: 1 });
  await store.pendingWrite;
  // Appending through this dangling link fails, and the next rewrite replaces the link.
  rmSync(join(path, 'story'));
  symlinkSync('/nowhere/history', join(path, 'story'));
  for (const time of [2, 3, 4]) history.record({ time, kind: 'pause', seconds: time });
  await eventually(() => expect(readHistoryFile(path)).toContain('"time":4'));
  const { timeline } = new EventHistory({ store: await HistoryStore.open(path) });
  expect(timeline.map(({ time }) => time)).toEqual([4, 3, 2, 1]);
});

test('no heartbeat is queued while a write is in progress', async () => {
  const path = createStateDir();
  const store = await HistoryStore.open(path);
  const history = new EventHistory({ store });
  history.setLocalNodeId(1);
  history.recordMembership(buildEntry(8, [1]));
  history.setNodeServices(1, ['web']);
  history.recordHeartbeat();
  await store.pendingWrite;
  expect(readHistoryFile(path)).not.toContain('"services":["web"]');
  history.recordHeartbeat();
  await store.recordExit();
  expect(readHistoryFile(path)).toMatch(/"services":\["web"\].*"ended":true/);
});

test('an event is kept whatever its reason says, and skipped if a field is missing', () => {
  const failed = { time: 1, kind: 'failed', resource: 'web', node: 'node1' };
  const lines = [
    { ...failed, reason: 'undefined symbol: SSL_new' },
    { ...failed, time: 2, node: undefined },
  ].map((record) => JSON.stringify(record));
  expect(new HistoryStore(lines.join('\n')).events).toMatchObject([{ time: 1 }]);
});

test("a peer's record never makes the history look like that of another node", () => {
  const history = new EventHistory();
  history.setLocalNodeId(1);
  history.record({ time: 1, kind: 'pause', seconds: 2 });
  const record = { ...buildPeerRecord(2, 8, [1, 2], 'a'), startUptimeSeconds: 5 };
  exchange(history, { 2: buildSync([record]) }, 0);
  history.setLocalNodeId(1);
  expect(history.timeline).toHaveLength(1);
});

test('pruned records are not accepted again from peers, and their departures are kept', {
  tags: 'slow',
}, () => {
  vi.useFakeTimers({ toFake: ['Date', 'performance'] });
  const store = new HistoryStore();
  const history = new EventHistory({ store });
  history.setLocalNodeId(1);
  history.recordMembership(buildEntry(8, [1, 2, 3]));
  const first = buildPeerRecord(2, 8, [1, 2, 3], 'a');
  for (let ring = 12; ring < 4_400; ring += 4) {
    vi.advanceTimersByTime(minute);
    history.recordMembership(buildEntry(ring, [1, 2]));
  }
  exchange(history, { 2: buildSync([first]) }, 0);
  vi.useRealTimers();
  const rings = store.records.map(({ position }) => position);
  expect(Math.min(...rings)).toBeGreaterThan(12);
  expect(history.timeline.map((event) => describeEvent(event)[0])).toEqual([
    '3 left unexpectedly',
  ]);
});

test('the per-link events of version 0.5.0 are merged on load, and evict no older events', () => {
  const started = { time: 1, kind: 'started', resource: 'web', node: 'node1' };
  const links = Array.from({ length: 300 }, (_, i) => ({
    ...{ time: minute * (1 + Math.floor(i / 15)), kind: 'links', numbers: [0] },
    ...{ node: node(2 + (i % 15)), others: [], connected: false },
  }));
  const lines = [started, ...links].map((record) => JSON.stringify(record));
  const { events } = new HistoryStore(lines.join('\n'));
  expect([events.length, events[0]]).toEqual([21, started]);
});

test('a history file that cannot be read is not replaced, and is tried again', async () => {
  const warn = vi.spyOn(log, 'warn').mockClear().mockReturnValue();
  const path = createStateDir();
  const file = join(path, 'story');
  // Reading a link to itself fails even for root, but a rename could replace it.
  symlinkSync(file, file);
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  const store = await HistoryStore.open(path);
  const history = new EventHistory({ store });
  history.record({ time: 1, kind: 'pause', seconds: 1 });
  await store.pendingWrite;
  expect(lstatSync(file).isSymbolicLink()).toBe(true);
  expect(history.timeline).toHaveLength(1);
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.any(String), {
    file,
    error: expect.stringContaining('ELOOP'),
  });
  rmSync(file);
  vi.advanceTimersByTime(30_000).useRealTimers();
  await eventually(() => expect(readHistoryFile(path)).toContain('pause'));
  await store.pendingWrite;
});

test('a history that hangs at the start is reported, and is merged when it can be read', async () => {
  vi.spyOn(log, 'warn').mockReturnValue();
  const path = createStateDir();
  execFileSync('mkfifo', [join(path, 'story')]);
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  const opening = HistoryStore.open(path);
  vi.advanceTimersByTime(20_000).useRealTimers();
  const store = await opening;
  store.putEvent({ time: 2, kind: 'up' });
  const { error } = store;
  await writeFile(join(path, 'story'), '{"time":1,"kind":"up"}');
  expect(error).toMatch(/cannot read .* not responding/);
  await eventually(() => expect(store.error).toBeUndefined());
  await store.pendingWrite;
  expect(readHistoryFile(path)).toMatch(/"time":1.*"time":2/s);
});

test('a write that hangs is reported until a write succeeds', async () => {
  vi.spyOn(log, 'warn').mockReturnValue();
  const path = createStateDir();
  execFileSync('mkfifo', [join(path, 'story.new')]);
  const store = await HistoryStore.open(path);
  for (const time of [1, 2]) store.putEvent({ time, kind: 'up' });
  const clock = vi
    .spyOn(performance, 'now')
    .mockReturnValue(performance.now() + minute);
  const { error } = store;
  clock.mockRestore();
  await readFile(join(path, 'story.new'));
  await store.pendingWrite;
  expect([error, store.error]).toEqual([
    expect.stringContaining('not responding'),
    undefined,
  ]);
  expect(readHistoryFile(path)).toMatch(/"time":1.*"time":2/s);
});
