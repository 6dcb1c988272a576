import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { formatHistoryFile } from '../../exporter/formats/history-file.ts';
import { EventHistory } from '../../exporter/history/history.ts';
import { groupEventsIntoIncidents } from '../../exporter/history/incidents/incidents.ts';
import { HistoryStore } from '../../exporter/history/storing/store.ts';
import type { CheckDefinition } from '../../exporter/model/check.ts';
import { type Alert, createProblem } from '../../exporter/model/problem.ts';
import { log } from '../../exporter/util/log.ts';
import { tempDir } from '../support/temp-dir.ts';
import { exchange } from './builders.ts';

beforeEach(() =>
  vi.useFakeTimers({
    toFake: ['Date', 'performance'],
    now: Date.parse('2026-07-15T01:00Z'),
  }),
);
afterEach(() => vi.useRealTimers());

const check: CheckDefinition = {
  id: 'GuestPaused',
  severity: 'warning',
  forSeconds: 120,
  labels: ['guest'],
  summary: '{guest} is paused',
  impact: '',
  rebootRefusal: { kind: 'none', because: 'It is a test.' },
  isRecordedInHistory: true,
};
const buildAlert = (guest: string, state: Alert['state'] = 'firing'): Alert => ({
  ...createProblem(check, { guest }, { cause: 'I/O error', command: '' }),
  state,
  activeSeconds: 120,
  isHeld: false,
});
/** Reports the same alerts once a minute. */
function keep(
  histories: readonly EventHistory[],
  alerts: readonly Alert[],
  minutes: number,
): void {
  for (let i = 0; i < minutes; i += 1) {
    for (const history of histories) history.recordAlerts(alerts);
    vi.advanceTimersByTime(60_000);
  }
}
const listEntries = ({ timeline }: EventHistory) =>
  groupEventsIntoIncidents(
    { time: Date.now(), events: timeline },
    { services: [] },
  ).map(({ entries }) =>
    entries.map(({ time, text, detail }) =>
      [new Date(time).toISOString().slice(11, 16), text, detail].join(' ').trim(),
    ),
  );
const ONE_HOUR = [
  [
    '00:58 vm1 is paused alert GuestPaused for 62 min: I/O error',
    '02:00 Alert ended: vm1 is paused',
  ],
];

test('an alert that flaps for an hour is one incident, dated at its first failure', () => {
  const history = new EventHistory();
  keep([history], [buildAlert('vm1')], 30);
  expect(listEntries(history)).toEqual([
    ['00:58 vm1 is paused alert GuestPaused: I/O error'],
  ]);
  keep([history], [], 2);
  keep([history], [buildAlert('vm1')], 28);
  keep([history], [], 3);
  expect(listEntries(history)).toEqual(ONE_HOUR);
});

test('a pending alert, and a check that does not ask for it, are not recorded', () => {
  const history = new EventHistory();
  const other = {
    ...buildAlert('vm2'),
    check: { ...check, isRecordedInHistory: false },
  };
  keep([history], [buildAlert('vm1', 'pending'), other], 5);
  expect(history.timeline).toEqual([]);
});

test('a period continues across a restart of the exporter', () => {
  const store = new HistoryStore();
  keep([new EventHistory({ store })], [buildAlert('vm1')], 30);
  const restarted = new EventHistory({
    store: new HistoryStore(formatHistoryFile(store)),
  });
  keep([restarted], [buildAlert('vm1', 'pending')], 3);
  keep([restarted], [buildAlert('vm1')], 27);
  keep([restarted], [], 3);
  expect(listEntries(restarted)).toEqual(ONE_HOUR);
});

test('the periods in a file that is read late end too', async () => {
  vi.useRealTimers().useFakeTimers({ toFake: ['Date', 'performance', 'setTimeout'] });
  vi.spyOn(log, 'warn').mockReturnValue();
  const earlier = new HistoryStore();
  keep(
    [new EventHistory({ store: earlier })],
    ['vm1', 'vm2'].map((each) => buildAlert(each)),
    1,
  );
  const directory = mkdtempSync(join(tempDir, 'late-'));
  const file = join(directory, 'story');
  // Reading a link to itself fails even for root.
  symlinkSync(file, file);
  const store = await HistoryStore.open(directory);
  const history = new EventHistory({ store });
  rmSync(file);
  writeFileSync(file, formatHistoryFile(earlier));
  keep([history], [buildAlert('vm1')], 1);
  await vi.waitFor(() => expect(store.events).toHaveLength(3));
  keep([history], [], 3);
  expect(store.events).toMatchObject(Array(3).fill({ durationMs: expect.any(Number) }));
  await store.pendingWrite;
});

test('an alert of two exporters appears once on every node, with its end', () => {
  const [first, second, bystander] = [
    new EventHistory(),
    new EventHistory(),
    new EventHistory(),
  ];
  const exchangeAll = () => {
    const messages = {
      1: exchange(first, {}, Date.now()),
      2: exchange(second, {}, Date.now()),
    };
    exchange(bystander, messages, Date.now());
    exchange(first, { 2: messages[2] }, Date.now());
  };
  keep([first], [buildAlert('vm1')], 1);
  keep([first, second], [buildAlert('vm1')], 59);
  exchangeAll();
  keep([first, second], [], 3);
  exchangeAll();
  for (const history of [first, bystander])
    expect(listEntries(history)).toEqual(ONE_HOUR);
});

test('300 alerts of one check take four events', () => {
  const history = new EventHistory();
  keep(
    [history],
    Array.from({ length: 300 }, (_, i) => buildAlert(`vm${i}`)),
    5,
  );
  keep([history], [], 3);
  expect(history.timeline).toHaveLength(4);
  expect(history.timeline[0]).toMatchObject({
    summary: 'vm3 is paused, and 296 more like it',
    durationMs: 7 * 60_000,
  });
});

test('a fault that each node reports for itself is one entry, and ends with its last observer', () => {
  const nodes = [new EventHistory(), new EventHistory(), new EventHistory()] as const;
  for (const [index, history] of nodes.entries()) history.setLocalNodeId(index + 1);
  const alerts = [{ ...buildAlert('vm1'), check: { ...check, perInstance: true } }];
  const receive = () =>
    exchange(nodes[0], { 2: exchange(nodes[1]), 3: exchange(nodes[2]) }, Date.now());
  keep(nodes.slice(0, 2), alerts, 7);
  keep(nodes, alerts, 50);
  keep(nodes.slice(0, 2), [], 3);
  receive();
  expect(listEntries(nodes[0])).toEqual([
    ['00:58 vm1 is paused alert GuestPaused: I/O error'],
  ]);
  keep(nodes, [], 3);
  receive();
  // This makes node 2 send its shorter period again.
  nodes[1].record({ time: 1, kind: 'up' });
  receive();
  expect(listEntries(nodes[0])).toEqual(ONE_HOUR);
});
