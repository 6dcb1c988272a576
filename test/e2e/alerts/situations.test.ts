import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { PacemakerReader } from '../../../exporter/collectors/pacemaker/reader.ts';
import { createDemo } from '../../../exporter/demo/scenario.ts';
import { AlertTracker } from '../../../exporter/health/alert-tracker.ts';
import { listProblems } from '../../../exporter/health/evaluate.ts';
import { selectOwnedProblems } from '../../../exporter/health/ownership.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';

// Somebody is called when that is right, and hears nothing of planned work. `check` and
// the alerts say the same: what the judge says.

/**
 * An answer of Pacemaker that was recorded on a real cluster, what to replace in it, and
 * the nodes on which vip has just failed.
 */
type Situation = readonly [
  answer: string,
  from?: RegExp | string,
  to?: string,
  ...failed: string[],
];

const healthy: Situation = ['healthy'];
const vipIs = (from: string, to: string): Situation => [
  'healthy',
  new RegExp(`(id="vip".*)${from}`),
  `$1${to}`,
];
const stopped: Situation = [
  'healthy',
  /(id="(?:vip|nginx)".*)active="true"/g,
  '$1active="false"',
];
const stoppedByHand = vipIs(
  'active="true"(.*) managed="true"',
  'active="false"$2 managed="false"',
);
const blocked = vipIs(
  'blocked="false" managed="true"',
  'blocked="true" managed="false"',
);
const starting = vipIs('role="Started"', 'role="Starting"');
const failed = (count: number, ...nodes: string[]): Situation => [
  'healthy',
  '<node_history/>',
  `<node_history><node name="node1"><resource_history id="vip" fail-count="${count}"/></node></node_history>`,
  ...nodes,
];
const hangsInStop = vipIs('failed="false"', 'failed="true"');
const nodeIs = (id: number, condition: string, value = true): Situation => [
  'healthy',
  new RegExp(`(<node name="node${id}".* ${condition})="${!value}"`),
  `$1="${value}"`,
];
const namelessPending: Situation = [
  'healthy',
  /(<node name=")node2(".* pending)="false"/,
  '$1db2$2="true"',
];
const guest = (situation: string, online: boolean): Situation => [
  situation,
  '</nodes>',
  `<node name="guest1" id="guest1" online="${online}" type="remote"/></nodes>`,
];
const runsTwice: Situation = [
  'healthy',
  /(id="vip".*\n.*<node name="node1".*)/,
  '$1<node name="node3" cached="true"/>',
];
const withoutFencing: Situation = [
  'healthy',
  'stonith-enabled="true"',
  'stonith-enabled="false"',
];
const silent: Situation = ['healthy', /.*/s, ''];

/** Minutes, and what happens meanwhile. */
type Event = readonly [number, Situation];
/** A status without a prediction that belongs to it. */
const restless: Event[] = Array.from({ length: 20 }, (_, i) => [
  1,
  i % 2 ? ['banned'] : ['banned', /(<pacemakerd .*)$/s, '$1<!-- new -->'],
]);
const upgradeOf = (id: number): Event[] => [
  [40, nodeIs(id, 'standby')],
  [2, nodeIs(id, 'online', false)],
  [2, healthy],
];
/** Each start ends after so many minutes, and Pacemaker soon tries again. */
const retriesOf = (minutes: number, pause: number): Event[] =>
  Array.from({ length: 60 / (minutes + pause) }, (_, i): Event[] => [
    [minutes, [...starting, ...(i > 0 ? ['node1'] : [])] as never],
    [pause, [...stopped, 'node1'] as never],
  ]).flat();
const DAY = 1440;

/** What happens, and what somebody hears of it. */
const cases: readonly [title: string, events: readonly Event[], ...string[]][] = [
  ['a resource does not run', [[5, stopped]], 'web is down'],
  ['a resource is blocked', [[5, blocked]], 'web is blocked'],
  ['a resource moves', [[1, stopped]]],
  ['a resource runs on two nodes', [[3, runsTwice]], 'web runs twice'],
  ['a resource hangs in its start', [[20, starting]], 'web is starting'],
  ['a database starts', [[10, starting]]],
  ['each start fails at once', retriesOf(1, 1), 'web is down'],
  ['each start fails after a while', retriesOf(3, 1), 'web is down'],
  ['each start fails late', retriesOf(7, 1), 'web is down'],
  [
    'a database moves there and back',
    [
      [2, starting],
      [1, healthy],
      [2, starting],
    ],
  ],
  ['a crashed resource hangs in its stop', [[5, hangsInStop]], 'web is failing'],
  ['somebody works on an unmanaged resource', [[60, stoppedByHand]]],
  ['fencing fails', [[5, nodeIs(2, 'unclean')]], 'node2 is not fenced'],
  [
    'a node does not finish joining',
    [[5, nodeIs(2, 'pending')]],
    'node2 has not finished joining',
  ],
  [
    'a node whose name is not in corosync.conf does not finish joining',
    [[5, namelessPending]],
    'db2 has not finished joining',
  ],
  ['a node joins', [[1, nodeIs(2, 'pending')]]],
  ['a forgotten ban', [[30, ['banned']]], 'web cannot fail over'],
  [
    'a forgotten ban, while a guest is off',
    [
      [60, guest('healthy', true)],
      [30, guest('banned', false)],
    ],
    'web cannot fail over',
  ],
  [
    'a forgotten ban, while Pacemaker often has no prediction',
    restless,
    'web cannot fail over',
  ],
  [
    'a resource is moved by hand',
    [
      [1, stopped],
      [10, ['banned']],
    ],
  ],
  [
    'a resource fails on two nodes',
    [[10, ['failures', '', '', 'node1', 'node2']]],
    'vip on node1 keeps failing',
    'vip on node2 keeps failing',
  ],
  [
    'a resource fails twice within an hour',
    [
      [58, failed(1, 'node1')],
      [5, failed(2, 'node1')],
    ],
    'vip on node1 keeps failing',
  ],
  [
    'a resource fails once an hour',
    [
      [61, failed(1, 'node1')],
      [5, failed(2, 'node1')],
    ],
    'vip on node1 keeps failing',
  ],
  ['a resource has failed twice, hours ago', [[60, failed(2)]]],
  ['a node is in standby for an update', [[60, ['standby']]]],
  ['a node stays in standby', [[300, ['standby']]], 'node2 is in standby'],
  ['the cluster is in maintenance', [[60, ['maintenance']]]],
  [
    'the cluster stays in maintenance',
    [[300, ['maintenance']]],
    'Pacemaker is in maintenance mode',
  ],
  ['fencing is disabled', [[90, withoutFencing]], 'Pacemaker does not fence'],
  ['fencing is disabled for some work', [[30, withoutFencing]]],
  [
    'Pacemaker is stopped or frozen',
    [[7, silent]],
    'Pacemaker on node1 does not answer',
  ],
  ['Pacemaker restarts', [[1, silent]]],
  ['a rolling upgrade', [1, 2].flatMap(upgradeOf)],
  [
    'Pacemaker has been stopped for six days',
    [[6 * DAY, silent]],
    'Pacemaker on node1 does not answer',
  ],
  [
    'a node has been in standby for two days',
    [[2 * DAY, ['standby']]],
    'node2 is in standby',
  ],
  [
    'a node stays in standby for good',
    [[4 * DAY, ['standby']]],
    'db cannot fail over',
    'node2 is in standby',
    'ping cannot fail over',
    'web cannot fail over',
  ],
];

/** What the scheduler says about a failure of node1. */
const losses: Readonly<Record<string, string>> = {
  banned: ['vip', 'nginx']
    .map((id) => `<reason resource="${id}" kind="ban" name="vip" nodes="node2 node3"/>`)
    .join(''),
  standby: ['vip', 'nginx', 'db', 'ping']
    .map((id) => `<reason resource="${id}" kind="standby" nodes="node2"/>`)
    .join(''),
};

beforeEach(() => {
  vi.useFakeTimers({
    toFake: ['Date', 'performance'],
    now: Date.UTC(2026, 11, 18, 17, 10),
  });
});
afterEach(() => {
  vi.useRealTimers();
});

test.each(cases)('%s', async (_, events, ...alerts) => {
  const judge = new AlertTracker();
  const heard = new Set<string>();
  for (const [minutes, situation] of [
    [70, healthy],
    ...events,
    [5, healthy],
  ] as const) {
    const found = await problemsOf(situation);
    for (let second = 0; second < 60 * minutes; second += 15) {
      vi.advanceTimersByTime(15_000);
      for (const { about, what } of judge.judge(found)) heard.add(`${about} ${what}`);
    }
  }
  expect([...heard].sort()).toEqual(alerts);
});

/** Node1 reports them. Pacemaker never runs on node3, which only votes. */
async function problemsOf([answer, from = '', to = '', ...failed]: Situation) {
  const time = new Date().toISOString();
  const failures = failed.map(
    (node) =>
      `<failure op_key="vip_start_0" node="${node}" task="start" exitstatus="error" last-rc-change="${time}"/>`,
  );
  const pacemaker = new PacemakerReader((name) => {
    if (/configuration|reasons/.test(name)) return { text: '', age: 0 };
    if (name === 'losses') return { text: losses[answer] ?? '', age: 0 };
    const xml = readFileSync(
      `test/collectors/pacemaker/situations/${answer}-${name}.xml`,
      'utf8',
    )
      .replace('stonith-enabled="false"', 'stonith-enabled="true"')
      .replace(
        /(<node name="node3".*) standby="\w+"(.*) pending="false"/,
        '$1 standby="true"$2 pending="true"',
      );
    const text = xml
      .replace(from, to)
      .replace('</resources>', `</resources><failures>${failures.join('')}</failures>`);
    return { text, age: 0 };
  });
  const corosync = createDemo();
  corosync.groups.set('crmd\0', new Map([1, 2].map((id) => [id, 1])));
  const state = await new ClusterMonitor({
    corosync,
    sources: [pacemaker],
    join: true,
  }).read();
  return selectOwnedProblems(state, listProblems(state));
}
