import { expect, test } from 'vitest';
import { type Outcome, testTimelines } from './evaluate.ts';
import {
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

/** Evaluates the faults of three nodes that are scraped every 15 s. */
function play(faults: readonly Fault[], settings: Partial<Timeline> = {}): Outcome {
  const timeline: Timeline = {
    size: 3,
    votes: 'majority',
    scrapeInterval: 15,
    offsets: [3, 8, 12],
    targets: 'static',
    oldExporters: [],
    faults,
    ...settings,
  };
  return testTimelines(RULES, [timeline])[0] as Outcome;
}

const listNames = ({ alerts }: Outcome): readonly string[] =>
  alerts.map(({ name }) => name);

test('with scrapes at least every 30 s, the quorum alerts are right on a sample of random timelines', () => {
  const outcomes = testTimelines(RULES, SAMPLE);
  const failures = outcomes.filter(({ violations }) => violations.length > 0);
  expect(failures.filter(({ timeline }) => timeline.scrapeInterval <= 30)).toEqual([]);
  // In one timeline, a scrape a minute falls between a node's boot and its return to the cluster.
  expect(failures.flatMap(({ violations }) => violations)).toMatchObject([
    { kind: 'false', subject: 'CorosyncQuorumLost' },
  ]);
  expect(outcomes.flatMap(({ pageDelays }) => pageDelays).length).toBeGreaterThan(5);
});

test('the sample reveals the faults of the rules of 0.7.0', () => {
  const rules = 'test/contracts/released-rules/0.7.0/alerts.yml';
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

test('a planned reboot four minutes after CorosyncSilent raises no alert', () => {
  const outcome = play([
    createFault('unreachable', [200, 280], ALL),
    createFault('reboot', [520, 610], [3]),
  ]);
  expect(listNames(outcome)).toEqual(['CorosyncSilent']);
});

test.each([
  ['are older than 0.7.0', ALL, []],
  ['cannot evaluate their checks', [], [createFault('evaluation', [0, END], ALL)]],
])(
  'CorosyncSilent lasts until CorosyncQuorumLost is sent, if the exporters %s',
  (_, oldExporters, faults) => {
    const outage = [
      createFault('power', [200, 400], [1]),
      createFault('power', [200, END], [2, 3]),
    ];
    const outcome = play([...outage, ...faults], { oldExporters });
    expect(listNames(outcome)).toEqual(
      expect.arrayContaining(['CorosyncSilent', 'CorosyncQuorumLost']),
    );
    expect(outcome.violations).toEqual([]);
  },
);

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
