import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { EventHistory } from '../../exporter/history/history.ts';
import { loadHistoryFile } from '../../exporter/history/storing/load-file.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import { renderPage } from '../../exporter/http/status-page/page.ts';
import { log } from '../../exporter/util/log.ts';
import { scaleRuns } from '../support/quick-run.ts';
import { buildCluster } from '../support/states.ts';
import { tempDir } from '../support/temp-dir.ts';

afterEach(() => vi.restoreAllMocks());

const HEADER = '\n{"format":2,"since":1}';
const PAUSE = '\n{"time":5,"kind":"pause","seconds":2}';
const buildRecord = (ring: number, members: readonly number[]) => ({
  ring,
  former: 1,
  members,
  quorate: true,
  by: 1,
  boot: 'a',
  from: 1_000 * ring,
  lasted: 1_000,
  uptime: 1,
});
const formatRecord = (record: object) => `\n${JSON.stringify({ stay: record })}`;

/** Loads a history file, and records one event. */
async function load(text: string, size?: number) {
  const warn = vi.spyOn(log, 'warn').mockReturnValue();
  const directory = mkdtempSync(join(tempDir, 'state-'));
  const file = join(directory, 'story');
  writeFileSync(file, text);
  if (size) truncateSync(file, size);
  const store = await HistoryStore.open(directory);
  new EventHistory({ store }).record({ time: 9, kind: 'up' });
  await store.pendingWrite;
  return {
    kinds: new HistoryStore(readFileSync(file, 'utf8')).events.map(({ kind }) => kind),
    isSetAside: existsSync(`${file}.damaged`),
    warnings: warn.mock.calls.length,
  };
}

test.each([
  ['100 MB', HEADER + PAUSE, 100_000_000],
  ['a million lines', '\n{}'.repeat(1_000_000), undefined],
  [
    '10,000 rings',
    Array.from({ length: 10_000 }, (_, i) => formatRecord(buildRecord(i, [1]))).join(
      '',
    ),
    undefined,
  ],
  ['no JSON', 'garbage', undefined],
])(
  'a history file with %s is set aside, and a new one is written',
  async (_, text, size) => {
    expect(await load(text, size)).toEqual({
      kinds: ['up'],
      isSetAside: true,
      warnings: 1,
    });
  },
);

test.each([
  '\n\0\0\0',
  '\n{"time":5,"kind":"pause","seconds":"2"}',
  formatRecord({ ...buildRecord(8, [1]), from: 1e300 }),
  '\n{"since":1e300}',
])(
  'a file with the line %j is copied aside, and its valid lines are kept',
  async (line) => {
    expect(await load(HEADER + line + PAUSE)).toEqual({
      kinds: ['pause', 'up'],
      isSetAside: true,
      warnings: 1,
    });
  },
);

test.each([
  ['a last line that was cut short', `${HEADER}${PAUSE}\n{"time":6,"ki`],
  ['lines of a later version', `${HEADER}\n{"time":6,"kind":"new"}\n{"new":1}${PAUSE}`],
  ['format 1', readFileSync('test/contracts/stored-data/history-1-reboots', 'utf8')],
])('a file with %s is not damaged', async (_, text) => {
  expect(await load(text)).toMatchObject({ isSetAside: false, warnings: 0 });
});

test('a second damage does not overwrite the copy of the first, and a restart adds no copy', async () => {
  vi.spyOn(log, 'warn').mockReturnValue();
  const directory = mkdtempSync(join(tempDir, 'state-'));
  const file = join(directory, 'story');
  const texts = ['first', 'second', 'second'].map(
    (word) => `${HEADER}\n${word}${PAUSE}`,
  );
  for (const text of texts) {
    writeFileSync(file, text);
    await loadHistoryFile(file);
  }
  const copies = readdirSync(directory).filter((name) => name !== 'story');
  expect(copies.map((name) => readFileSync(join(directory, name), 'utf8'))).toEqual(
    texts.slice(0, 2),
  );
});

test('the status page renders, whatever value a key of a valid line has', async () => {
  const records = [
    buildRecord(8, [1, 2, 3]),
    {
      ...buildRecord(12, [1, 2]),
      left: { 3: { services: ['web'] } },
      corrected: 1,
      pressure: { memory: 50 },
    },
    {
      ...buildRecord(16, [1, 2, 3]),
      boot: 'b',
      late: true,
      services: [],
      ended: false,
    },
  ];
  const from = { id: 2, name: 'node2', time: 7 };
  const others = [
    { since: 1 },
    {
      time: 7,
      from,
      clock: 'a',
      kind: 'alert',
      check: 'A',
      key: 'a',
      severity: 'warning',
      summary: 's',
      cause: 'c',
      durationMs: 1,
    },
    { time: 8, kind: 'evicted', resourceId: 'web' },
    { time: 9, kind: 'note', text: 't', importance: 2, ends: 'e', node: 'n' },
  ];
  const lines: readonly object[] = [...records, ...others];
  const places = lines.flatMap((line) =>
    Object.keys(line).map((key) => ({ line, key })),
  );
  const value = fc.oneof(
    fc.constantFrom(1e300, -1e300, 8.6e15, -1, null, { toString: 1 }),
    fc.jsonValue({ maxDepth: 2 }),
  );
  await fc.assert(
    fc.property(fc.constantFrom(...places), value, ({ line, key }, damage) => {
      const text = lines
        .map((each) => (each === line ? { ...each, [key]: damage } : each))
        .map((each, i) => JSON.stringify(i < records.length ? { stay: each } : each))
        .join('\n');
      const store = new HistoryStore(text);
      const history = new EventHistory({ store });
      const state = buildCluster({
        events: history.timeline,
        historyStartedAt: store.since,
      });
      expect(renderPage(state)).toContain('History');
    }),
    { seed: 67, numRuns: scaleRuns(400) },
  );
}, 300_000);
