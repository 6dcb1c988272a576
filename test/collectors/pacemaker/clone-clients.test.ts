import { expect, test } from 'vitest';
import { Cib } from '../../../exporter/collectors/pacemaker/parse/cib.ts';
import { addDependenciesAndAntiColocations } from '../../../exporter/collectors/pacemaker/parse/constraints.ts';
import type { PacemakerResource } from '../../../exporter/collectors/pacemaker/state.ts';
import { buildPacemaker, buildResource } from '../../support/states.ts';
import { assess, formatIdentity } from './assess.ts';

const NOW = Date.UTC(2027, 0, 4, 12);
const FAILURE = {
  kind: 'failed',
  resource: 'web',
  node: 'node2',
  task: 'monitor',
  reason: 'monitor: not running',
  time: NOW,
} as const;
const DOWN = 'PacemakerResourceDown/failed web';
const DEGRADED = 'PacemakerCloneDegraded/failed web node2';

interface Situation {
  readonly web?: Partial<PacemakerResource>;
  readonly other?: PacemakerResource;
  readonly constraint?: string;
  /** How often web has failed on node1, and how many seconds ago it last did. */
  readonly earlierFailures?: readonly [number, number];
}

/** Returns the problems of a clone that works on node1, and restarts on node2 after a failure. */
function listProblems({
  web,
  other,
  constraint = '',
  earlierFailures = [0, 0],
}: Situation) {
  const [count, ageSeconds] = earlierFailures;
  const clone = buildResource('web', ['node1'], {
    clone: 'web-clone',
    failed: true,
    starting: ['node2'],
    ...web,
  });
  const cib = new Cib(
    `<configuration><constraints>${constraint}</constraints></configuration>`,
  );
  const state = buildPacemaker(
    addDependenciesAndAntiColocations([clone, ...(other ? [other] : [])], cib),
    {
      events: [FAILURE],
      failures: [
        {
          resource: 'web',
          node: 'node1',
          count,
          threshold: 0,
          lastFailureAt: NOW - 1000 * ageSeconds,
        },
      ],
    },
  );
  return assess(state, undefined, NOW).problems.filter(
    ({ labels }) => labels.resource === 'web',
  );
}

const colocate = (score: string) =>
  `<rsc_colocation id="with" rsc="app" with-rsc="web" score="${score}"/>`;
const ORDER = '<rsc_order id="after" first="web" then="app"/>';
const waiting = buildResource('app', [], { cause: { kind: 'soon' } });
const onNode2 = buildResource('app', ['node2']);

test.each<[string, Situation]>([
  ['an address sits on it', { other: onNode2, constraint: colocate('INFINITY') }],
  [
    'an address with an optional colocation sits on it',
    { other: onNode2, constraint: colocate('2000') },
  ],
  ['the other instance keeps failing', { earlierFailures: [2, 100] }],
  ['an ordered resource waits for it', { other: waiting, constraint: ORDER }],
  [
    'a colocated resource waits for it',
    { other: waiting, constraint: colocate('INFINITY') },
  ],
])(
  'a failed instance pages after two minutes, and names the failure, if %s',
  (_, situation) => {
    const problems = listProblems(situation);
    expect(problems.map(formatIdentity)).toEqual([DOWN]);
    expect(problems[0]).toMatchObject({
      forSeconds: 120,
      cause: expect.stringMatching(
        /^web failed on node2 \(monitor: not running\), and /,
      ),
    });
  },
);

test.each<[string, Situation]>([
  [
    'the address is on the working instance',
    { other: buildResource('app', ['node1']), constraint: colocate('INFINITY') },
  ],
  ['an unrelated resource shares its node', { other: onNode2 }],
  [
    'a colocated clone also runs elsewhere',
    {
      other: buildResource('app', ['node1', 'node2'], { clone: 'app-clone' }),
      constraint: colocate('INFINITY'),
    },
  ],
  ['the other instance has failed once', { earlierFailures: [1, 10] }],
  ['the other instance has worked for two minutes', { earlierFailures: [5, 120] }],
  [
    'the primary has failed repeatedly, but works',
    {
      earlierFailures: [5, 10],
      web: { promotable: true, active: [{ node: 'node1', promoted: true }] },
    },
  ],
  [
    'a dependent is down for a reason of its own',
    {
      other: buildResource('app', [], { cause: { kind: 'ban', name: 'app' } }),
      constraint: ORDER,
    },
  ],
  [
    'a dependent is in its own slow start',
    { other: buildResource('app', [], { starting: ['node1'] }), constraint: ORDER },
  ],
  [
    'the failure is past, and the start is planned',
    {
      other: waiting,
      constraint: ORDER,
      web: { pastFailures: [{ ...FAILURE, stage: 'recovered' }] },
    },
  ],
])('a failed instance only warns if %s', (_, situation) => {
  expect(listProblems(situation).map(formatIdentity)).toEqual([DEGRADED]);
});

const stopped = { failed: false, starting: [] };

test('an address pages while the failed instance below it waits for its start', () => {
  expect(
    listProblems({ web: stopped, other: onNode2, constraint: colocate('INFINITY') }),
  ).toMatchObject([
    {
      check: { id: 'PacemakerResourceDown' },
      cause:
        'web failed on node2 (monitor: not running), and app is colocated with the failed instance',
    },
  ]);
});

test.each<[string, Situation]>([
  ['may stay without it', { other: onNode2, constraint: colocate('2000') + ORDER }],
  [
    'has moved',
    { other: buildResource('app', ['node1']), constraint: colocate('INFINITY') },
  ],
  [
    'needs only its site',
    {
      other: onNode2,
      constraint: colocate('INFINITY').replace('/>', ' node-attribute="site"/>'),
    },
  ],
  [
    'is where the failure is over',
    {
      web: { ...stopped, pastFailures: [{ ...FAILURE, stage: 'recovered' }] },
      other: onNode2,
      constraint: colocate('INFINITY'),
    },
  ],
])('a stopped instance does not page if the colocated resource %s', (_, situation) => {
  expect(
    listProblems({ web: stopped, ...situation }).map(formatIdentity),
  ).not.toContain(DOWN);
});
