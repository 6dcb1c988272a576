import {
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { bootId } from '../../exporter/history/clock.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { HistoryStore } from '../../exporter/history/store.ts';
import { renderPage } from '../../exporter/http/status-page/page.ts';
import { describeEvent } from '../../exporter/model/event.ts';
import { log } from '../../exporter/util/log.ts';
import { buildCluster } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';

const node = (id: number) => ({ id, name: `node${id}` });
const minute = 60_000;
const arrivalOf = (ring: number, members: readonly number[], quorate = true) => ({
  ...{ ring, former: 1, members, quorate, from: Date.now() },
});

/** A new folder for each test. */
let count = 0;
function newFolder(text?: string): string {
  const path = join(tempDir, `state-${++count}`);
  mkdirSync(path);
  if (text !== undefined) writeFileSync(join(path, 'story'), text);
  return path;
}
/** A disk can be busy with other tests. */
const until = (check: () => void) => vi.waitFor(check, 20_000);
function recall(text: string) {
  const { changes, stays, since } = new HistoryStore(text);
  return { changes: [...changes.values()], stays: [...stays.values()], since };
}
const stored = (path: string) => readFileSync(join(path, 'story'), 'utf8');

test('a format that version 0.4.0 wrote', () => {
  const text = readFileSync('test/history/released-0.4.0', 'utf8');
  const { changes, stays, since } = recall(text);
  expect(since).toBe(1_798_000_000_000);
  expect(changes.map(({ kind }) => kind)).toEqual([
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
  expect(stays).toMatchObject([
    { by: 1, boot: '3b0a5d2e', from: 1_798_000_200_000, services: ['web'] },
  ]);
});

test('a file of a real exporter of version 0.5.0 is opened whole, and an update is no crash', async () => {
  const text = readFileSync('test/history/released-0.5.0', 'utf8');
  const written = new Set(text.match(/.*"kind".*/g));
  expect(recall(text).changes).toHaveLength(written.size);
  const stays = [];
  for (const last of ['01ba4c7e', bootId]) {
    const path = newFolder(text.replaceAll('01ba4c7e', last));
    const story = new EventHistory({ store: await HistoryStore.open(path) });
    story.nodeOf = node;
    story.identify(2);
    story.enter({ ...arrivalOf(800, [1, 2, 3]), late: true });
    stays.push(story.membershipLog.told.map(({ ring }) => ring));
    const ids = story.list.map((change) => ('id' in change ? change.id : ''));
    expect(ids.includes('2 after 0/2')).toBe(last !== bootId);
  }
  expect(stays).toEqual([[800, 0], [800]]);
});

test('after an update and a crash, the page has the old story, and the death', async () => {
  const path = newFolder(readFileSync('test/history/released-0.4.0', 'utf8'));
  const story = new EventHistory({ store: await HistoryStore.open(path) });
  story.nodeOf = node;
  story.identify(1);
  story.enter(arrivalOf(8, [1]));
  story.exchange({ 2: { stays: [] } }, 0);
  const texts = story.list.map((change) => describeEvent(change)[0]);
  expect(texts).toHaveLength(13);
  expect(texts).toEqual(expect.arrayContaining(['node1 crashed', 'node3 crashed']));
  expect(story.list.find(({ time }) => time === 1_798_000_200_001)).toMatchObject({
    died: true,
    resources: ['web'],
    pressure: { memory: 93 },
  });
  // The new file has all of that, too.
  await until(() => expect(stored(path)).toMatch(/"format":2.*"ring":8/s));
  const { changes: kept, stays } = recall(stored(path));
  expect([kept.length, stays.length]).toEqual([11, 2]);
});

test('whatever the file contains, the exporter starts and the page can be read', () => {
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
  const validLines = readFileSync('test/history/released-0.4.0', 'utf8')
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
  fc.assert(
    fc.property(fc.array(line), (all) => {
      const { list } = new EventHistory({ store: new HistoryStore(all.join('\n')) });
      read += list.length;
      expect(renderPage(buildCluster({ changes: list }))).toContain('What happened');
    }),
    { seed: 37, numRuns: 600 },
  );
  expect(read).toBeGreaterThan(10);
});

test('after a restart the story is the same, and a loss as old as before', async () => {
  const path = newFolder();
  const before = new EventHistory({ store: await HistoryStore.open(path) });
  before.identify(1);
  before.enter(arrivalOf(8, [1, 2, 3]));
  before.enter(arrivalOf(12, [1, 2]));
  before.events.add({ time: Date.now() - 3 * minute, kind: 'pause', seconds: 2 });
  before.events.remember([
    { time: 5, kind: 'failed', resource: 'web', node: 'node3', reason: 'No such file' },
  ]);
  await until(() => expect(stored(path)).toContain('No such file'));

  vi.setSystemTime(Date.now() + 10 * minute);
  const after = new EventHistory({ store: await HistoryStore.open(path) });
  expect(after.list).toEqual(before.list);
  after.identify(1);
  after.notice();
  expect(after.lossesOf(3).losses).toBe(0);
  expect(after.lossesOf(3).lossAge).toBeCloseTo(600, -1);
  after.events.remember([
    { time: 5, kind: 'failed', resource: 'web', node: 'node3', reason: 'No such file' },
  ]);
  expect(after.list).toHaveLength(3);
  vi.useRealTimers();
});

test('what only one node can know reaches the others once, in the time of their own clocks', () => {
  const [own, other] = [new EventHistory(), new EventHistory()];
  other.nodeOf = node;
  own.events.add({ time: 5, kind: 'pause', seconds: 20.9 });
  for (let i = 0; i < 2; i += 1)
    other.exchange({ 3: { ...own.exchange({}, 0), clock: 0 } }, 60 * minute);
  const told = other.list.map((change) => [change.time, describeEvent(change)[0]]);
  expect(told).toEqual([
    [60 * minute + 5, 'Corosync on node3 was not scheduled for 20.9 s'],
  ]);
  expect(other.exchange({}, 0).news).toBeUndefined();
});

test('the file stays small, also in a month without a restart', async () => {
  const path = newFolder();
  const memory = await HistoryStore.open(path);
  const story = new EventHistory({ store: memory });
  story.events.add({ time: 1, kind: 'quorum', quorate: false });
  for (let i = 2; i < 8_000; i += 1) {
    story.events.add({
      time: i,
      kind: 'failed',
      resource: 'web',
      node: 'node1',
      reason: 'x'.repeat(150),
    });
    if (i % 200 === 0) await memory.journal?.writing;
  }
  await until(() => expect(stored(path)).toContain('"time":7999'));
  expect(statSync(join(path, 'story')).size).toBeLessThan(600_000);
  const { changes: kept } = recall(stored(path));
  expect(kept.filter(({ kind }) => kind === 'quorum')).toHaveLength(1);
});

test('a disk that takes nothing is one line in the log, and later the disk has everything', async () => {
  const warn = vi.spyOn(log, 'warn').mockReturnValue();
  const path = newFolder();
  const story = new EventHistory({ store: await HistoryStore.open(path) });
  story.events.add({ time: 1, kind: 'quorum', quorate: false });
  await until(() => expect(stored(path)).toContain('quorum'));
  renameSync(path, `${path}-away`);
  story.events.add({ time: 2, kind: 'up' });
  await until(() => expect(warn).toHaveBeenCalled());
  renameSync(`${path}-away`, path);
  story.events.add({ time: 3, kind: 'pause', seconds: 2 });
  await until(() => expect(stored(path)).toMatch(/quorum.*\n.*"up".*\n.*pause/s));
  expect(warn).toHaveBeenCalledOnce();
});

test('what happens while a disk fails for a moment is told once', async () => {
  vi.spyOn(log, 'warn').mockReturnValue();
  const path = newFolder();
  const memory = await HistoryStore.open(path);
  const story = new EventHistory({ store: memory });
  story.events.add({ time: 1, kind: 'pause', seconds: 1 });
  await memory.journal?.writing;
  // Nothing can be added to this file, and the next one replaces it.
  rmSync(join(path, 'story'));
  symlinkSync('/nowhere/story', join(path, 'story'));
  for (const time of [2, 3, 4])
    story.events.add({ time, kind: 'pause', seconds: time });
  await until(() => expect(stored(path)).toContain('"time":4'));
  const { list } = new EventHistory({ store: await HistoryStore.open(path) });
  expect(list.map(({ time }) => time)).toEqual([4, 3, 2, 1]);
});

test('while a disk hangs, no signs of life wait for it', async () => {
  const path = newFolder();
  const memory = await HistoryStore.open(path);
  const story = new EventHistory({ store: memory });
  story.identify(1);
  story.enter(arrivalOf(8, [1]));
  story.membershipLog.places.set(1, ['web']);
  story.membershipLog.sign();
  await memory.journal?.writing;
  expect(stored(path)).not.toContain('"services":["web"]');
  story.membershipLog.sign();
  await memory.end();
  expect(stored(path)).toMatch(/"services":\["web"\].*"ended":true/);
});

test('a failure is kept whatever its agent said, and a change that lacks something is not', () => {
  const failed = { time: 1, kind: 'failed', resource: 'web', node: 'node1' };
  const lines = [
    { ...failed, reason: 'undefined symbol: SSL_new' },
    { ...failed, time: 2, node: undefined },
  ].map((record) => JSON.stringify(record));
  expect(recall(lines.join('\n')).changes).toMatchObject([{ time: 1 }]);
});

test('what another exporter tells does not make the file that of another node', () => {
  const story = new EventHistory();
  story.identify(1);
  story.events.add({ time: 1, kind: 'pause', seconds: 2 });
  const stay = { ...arrivalOf(8, [1, 2]), by: 2, boot: 'a', lasted: 0, uptime: 5 };
  story.exchange({ 2: { stays: [stay] } }, 0);
  story.identify(1);
  expect(story.list).toHaveLength(1);
});

test('the oldest stays are forgotten, also if others repeat them, but not how nodes went', () => {
  vi.useFakeTimers({ toFake: ['Date', 'performance'] });
  const story = new EventHistory();
  story.identify(1);
  story.enter(arrivalOf(8, [1, 2, 3]));
  const first = { ...arrivalOf(8, [1, 2, 3]), by: 2, boot: 'a', lasted: 0 };
  for (let ring = 12; ring < 4_400; ring += 4) {
    vi.advanceTimersByTime(minute);
    story.enter(arrivalOf(ring, [1, 2]));
  }
  story.exchange({ 2: { stays: [first] } }, 0);
  vi.useRealTimers();
  const rings = Array.from(story.store.stays.values(), ({ ring }) => ring);
  expect(Math.min(...rings)).toBeGreaterThan(12);
  expect(story.list.map((change) => describeEvent(change)[0])).toEqual([
    '3 left unexpectedly',
  ]);
});

test('version 0.5.0 wrote a line for each link, and these do not push out older changes', () => {
  const started = { time: 1, kind: 'started', resource: 'web', node: 'node1' };
  const links = Array.from({ length: 300 }, (_, i) => ({
    ...{ time: minute * (1 + Math.floor(i / 15)), kind: 'links', numbers: [0] },
    ...{ node: node(2 + (i % 15)), others: [], connected: false },
  }));
  const lines = [started, ...links].map((record) => JSON.stringify(record));
  const { changes } = recall(lines.join('\n'));
  expect([changes.length, changes[0]]).toEqual([21, started]);
});
