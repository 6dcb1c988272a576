import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../support/temp-dir.ts';
import { type Outcome, testTimelines } from './evaluate.ts';
import { INTERRUPTED } from './interruptions.ts';
import {
  createStall,
  END,
  type Fault,
  generateTimeline,
  listIds,
  type Timeline,
} from './timeline.ts';

const RULES = 'config/alerts.yml';
const ALL = [1, 2, 3];
const SAMPLE = listIds(50).map((index) => generateTimeline(1, index));

const createFault = (
  kind: Fault['kind'],
  [at, until]: readonly [number, number],
  nodes?: readonly number[],
): Fault => ({ kind, at, seconds: until - at, ...(nodes && { nodes }) });

/** Creates a timeline of three nodes that are scraped every 15 s. */
const createTimeline = (
  faults: readonly Fault[],
  settings: Partial<Timeline> = {},
): Timeline => ({
  size: 3,
  votes: 'majority',
  scrapeInterval: 15,
  offsets: [3, 8, 12],
  targets: 'static',
  faults,
  ...settings,
});

const play = (faults: readonly Fault[], settings: Partial<Timeline> = {}): Outcome =>
  testTimelines(RULES, [createTimeline(faults, settings)])[0] as Outcome;

const listNames = ({ alerts }: Outcome): readonly string[] =>
  alerts.map(({ name }) => name);

test('the quorum alerts are right on a sample of random timelines', () => {
  const outcomes = testTimelines(RULES, SAMPLE);
  expect(outcomes.flatMap(({ violations }) => violations)).toEqual([]);
  expect(outcomes.flatMap(({ pageDelays }) => pageDelays).length).toBeGreaterThan(5);
});

/** Writes the rules with a fault, to show that the oracle notices it. Returns their path. */
function damageRules(pattern: RegExp, replacement: string): string {
  const file = join(tempDir, 'damaged-rules.yml');
  writeFileSync(file, readFileSync(RULES, 'utf8').replace(pattern, replacement));
  return file;
}

test('the sample reveals rules that forget their own alerts', () => {
  const rules = damageRules(/\bALERTS\{/g, 'absent_series{');
  const kinds = testTimelines(rules, SAMPLE).flatMap(({ violations }) =>
    violations.map(({ kind }) => kind),
  );
  expect(kinds).toContain('gap');
});

test('CorosyncSilent ends when quorum returns during a restart of Prometheus', () => {
  const outcome = play([
    createFault('power', [200, 400], [1]),
    createFault('power', [200, 420], [2, 3]),
    createFault('prometheus', [415, 425]),
  ]);
  expect(listNames(outcome)).toEqual(['CorosyncSilent']);
  expect(outcome.alerts[0]?.lastFiredAt).toBeLessThan(450);
  expect(outcome.violations).toEqual([]);
});

test('CorosyncQuorumLost does not fire again if quorum has returned during an outage of Prometheus', () => {
  const outcome = play([
    createFault('power', [250, 475], [2, 3]),
    createFault('prometheus', [419, 632]),
  ]);
  expect(listNames(outcome)).toEqual(expect.arrayContaining(['CorosyncQuorumLost']));
  expect(outcome.alerts.filter(({ firedAt }) => firedAt > 632)).toEqual([]);
});

test.each([
  [120, 'stays open', 1],
  [213, 'fires again', 2],
])(
  'if quorum is still lost after %i s without Prometheus, CorosyncQuorumLost %s',
  (seconds, _, count) => {
    const { alerts } = play([
      createFault('power', [250, 900], [2, 3]),
      createFault('prometheus', [419, 419 + seconds]),
    ]);
    const pages = alerts.filter(({ name }) => name === 'CorosyncQuorumLost');
    expect(pages).toHaveLength(count);
    expect(pages.at(-1)?.firedAt).toBeLessThanOrEqual(419 + seconds + 45);
    expect(pages.at(-1)?.lastFiredAt).toBeGreaterThanOrEqual(900);
  },
);

test('CorosyncSilent is not later for a cluster that Prometheus has only just begun to scrape', () => {
  const outage = createFault('power', [400, 700], ALL);
  const [usual, early] = [[], [createFault('prometheus', [100, 385])]].map(
    (faults) =>
      play([...faults, outage]).alerts.findLast(({ name }) => name === 'CorosyncSilent')
        ?.firedAt,
  );
  expect(usual).toBeLessThanOrEqual(480);
  expect(early).toBeLessThanOrEqual(480);
});

test('a planned reboot four minutes after CorosyncSilent raises no alert', () => {
  const outcome = play([
    createFault('unreachable', [200, 280], ALL),
    createFault('reboot', [520, 610], [3]),
  ]);
  expect(listNames(outcome)).toEqual(['CorosyncSilent']);
});

test('CorosyncSilent lasts until CorosyncQuorumLost is sent, if the exporters cannot evaluate their checks', () => {
  const outage = [
    createFault('power', [200, 400], [1]),
    createFault('power', [200, END], [2, 3]),
  ];
  const outcome = play([...outage, createFault('evaluation', [0, END], ALL)]);
  expect(listNames(outcome)).toEqual(
    expect.arrayContaining(['CorosyncSilent', 'CorosyncQuorumLost']),
  );
  expect(outcome.violations).toEqual([]);
});

test('a second loss of quorum, five minutes after the first has ended, is a new alert', () => {
  const outcome = play(
    [
      createFault('power', [170, 360], [2, 3]),
      createFault('power', [660, 860], [2, 3]),
    ],
    { scrapeInterval: 60 },
  );
  expect(
    listNames(outcome).filter((name) => name === 'CorosyncQuorumLost'),
  ).toHaveLength(2);
});

test('quick rolling reboots and a restart of all exporters raise no alert, at one scrape a minute', () => {
  const timelines = [20, 45, 70].flatMap((seconds) =>
    [0, 15, 30, 45].flatMap((phase) =>
      [
        ALL.map((id) => {
          const at = 200 + phase + id * (seconds + 20);
          return createFault('reboot', [at, at + seconds], [id]);
        }),
        [createFault('exporter', [290 + phase, 290 + phase + seconds / 2], ALL)],
      ].map((faults) =>
        createTimeline(faults, { scrapeInterval: 60, offsets: [12, 3, 8] }),
      ),
    ),
  );
  expect(testTimelines(RULES, timelines).flatMap(listNames)).toEqual([]);
});

test('an outage of all nodes that spans two scrapes pages, at one scrape a minute', () => {
  const outcome = play([createFault('power', [368, 513], ALL)], {
    scrapeInterval: 60,
    offsets: [7, 5, 6],
  });
  expect(listNames(outcome)).toEqual(['CorosyncSilent']);
});

test('CorosyncSilent lasts until CorosyncQuorumLost begins, if the first node to return is a new target', () => {
  const [outcome] = testTimelines(RULES, [generateTimeline(270109, 159)]);
  expect(outcome?.violations).toEqual([]);
});

/** Lists how long each CorosyncQuorumInterrupted lasted. */
const listInterruptedSeconds = ({ alerts }: Outcome): readonly number[] =>
  alerts
    .filter(({ name }) => name === INTERRUPTED)
    .map(({ firedAt, resolvedAt }) => resolvedAt - firedAt);

/** Starts losses of 3 to 60 s every `step` seconds of a scrape interval, and expects their warnings. */
function expectWarningInEachPhase(scrapeInterval: number, step: number): void {
  const timelines = [3, 17, 30, 60].flatMap((seconds) =>
    listIds(scrapeInterval / step).map((phase) =>
      createTimeline([createStall(3, 300 + step * phase, seconds)], {
        scrapeInterval,
        offsets: [1, scrapeInterval / 3, scrapeInterval - 1],
      }),
    ),
  );
  expect(testTimelines(RULES, timelines).map(listInterruptedSeconds)).toEqual(
    timelines.map(() => [600]),
  );
}

test.each([15, 30, 60])(
  'a loss of 3 to 60 s raises one warning for ten minutes, in five phases of scrapes every %i s',
  (scrapeInterval) => expectWarningInEachPhase(scrapeInterval, scrapeInterval / 5),
);

test.each([15, 30, 60])(
  'such a loss raises its warning at every second between scrapes every %i s',
  { tags: 'soak/timelines' },
  (scrapeInterval) => expectWarningInEachPhase(scrapeInterval, 1),
);

test.each([
  ['a node has long been stopped', createFault('stop', [30, END], [3])],
  ['a node was stopped half a minute before', createFault('stop', [370, END], [3])],
  ['a stopped node returns afterwards', createFault('stop', [30, 460], [3])],
  [
    'a node has long been isolated',
    { ...createFault('partition', [30, END]), groups: [[1, 2], [3]] },
  ],
  ['a node has just restarted Corosync', createFault('stop', [350, 355], [3])],
  ['all exporters restart afterwards', createFault('exporter', [460, 470], ALL)],
  ['Prometheus is down at the time', createFault('prometheus', [350, 470])],
  ['Prometheus restarts afterwards', createFault('prometheus', [700, 820])],
])('a short loss raises its warning for ten minutes if %s', (_, fault) => {
  expect(listInterruptedSeconds(play([createStall(3, 400, 5), fault]))).toEqual([600]);
});

test('a stop and start of the cluster is no interruption, however long it lasts', () => {
  const timelines = [15, 60].flatMap((scrapeInterval) =>
    [30, 100, 230, 260, 500].map((seconds) =>
      createTimeline(
        ALL.map((id) =>
          createFault('stop', [288 + 10 * id, 310 + 10 * id + seconds], [id]),
        ),
        { scrapeInterval, offsets: [3, 9, 8] },
      ),
    ),
  );
  expect(testTimelines(RULES, timelines).flatMap(listInterruptedSeconds)).toEqual([]);
});

test('the isolation of one of two nodes is no interruption, also if the other then reboots', () => {
  const faults = [createStall(2, 300, 20), createFault('reboot', [360, 900], [1])];
  expect(listInterruptedSeconds(play(faults, { size: 2, votes: 'qdevice' }))).toEqual(
    [],
  );
});

test('the oracle notices rules that miss a short loss', () => {
  const rules = damageRules(/corosync_quorum_losses_total/g, 'absent_series');
  const [outcome] = testTimelines(rules, [createTimeline([createStall(3, 400, 5)])]);
  expect(outcome?.violations).toMatchObject([{ kind: 'missed', subject: INTERRUPTED }]);
});
