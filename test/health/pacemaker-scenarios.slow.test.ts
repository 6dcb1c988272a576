import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { PacemakerStatusReader } from '../../exporter/collectors/pacemaker/reading/reader.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import { AlertTracker } from '../../exporter/health/alert-tracker.ts';
import { evaluateChecks } from '../../exporter/health/evaluate.ts';
import { selectProblemsReportedByThisNode } from '../../exporter/health/ownership.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';

// Plays hours of Pacemaker's life against the checks and their timers. Faults must raise an
// alert, and planned work must not.

/**
 * A crm_mon status that was recorded on a real cluster, a replacement to apply to it, and
 * the nodes on which vip has just failed.
 */
type Situation = readonly [
  recording: string,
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

type Phase = readonly [minutes: number, situation: Situation];
/** Every other status has no matching prediction. */
const withoutSteadyPrediction: Phase[] = Array.from({ length: 20 }, (_, i) => [
  1,
  i % 2 ? ['banned'] : ['banned', /(<pacemakerd .*)$/s, '$1<!-- new -->'],
]);
const upgradeNode = (id: number): Phase[] => [
  [40, nodeIs(id, 'standby')],
  [2, nodeIs(id, 'online', false)],
  [2, healthy],
];
/** For an hour, each start fails after this many minutes, and Pacemaker retries. */
const retryStarts = (minutes: number, pause: number): Phase[] =>
  Array.from({ length: 60 / (minutes + pause) }, (_, i): Phase[] => [
    [minutes, [...starting, ...(i > 0 ? ['node1'] : [])] as never],
    [pause, [...stopped, 'node1'] as never],
  ]).flat();
const DAY = 1440;

/** The scenarios, each with the alerts that must fire. */
const cases: readonly [title: string, events: readonly Phase[], ...string[]][] = [
  ['a resource does not run', [[5, stopped]], 'PacemakerResourceDown web'],
  ['a resource is blocked', [[5, blocked]], 'PacemakerResourceDown web'],
  ['a resource moves', [[1, stopped]]],
  ['a resource runs on two nodes', [[3, runsTwice]], 'PacemakerResourceDuplicate web'],
  ['a resource hangs in its start', [[20, starting]], 'PacemakerResourceStarting web'],
  ['a database starts', [[10, starting]]],
  ['each start fails at once', retryStarts(1, 1), 'PacemakerResourceDown web'],
  ['each start fails after a while', retryStarts(3, 1), 'PacemakerResourceDown web'],
  ['each start fails late', retryStarts(7, 1), 'PacemakerResourceDown web'],
  [
    'a database moves there and back',
    [
      [2, starting],
      [1, healthy],
      [2, starting],
    ],
  ],
  [
    'a crashed resource hangs in its stop',
    [[5, hangsInStop]],
    'PacemakerResourceDown web',
  ],
  ['an operator works on an unmanaged resource', [[60, stoppedByHand]]],
  ['fencing fails', [[5, nodeIs(2, 'unclean')]], 'PacemakerNodeUnclean node2'],
  [
    'a node does not finish joining',
    [[5, nodeIs(2, 'pending')]],
    'PacemakerNodeUnclean node2',
  ],
  [
    'a node whose name is not in corosync.conf does not finish joining',
    [[5, namelessPending]],
    'PacemakerNodeUnclean db2',
  ],
  ['a node joins', [[1, nodeIs(2, 'pending')]]],
  ['a forgotten ban', [[30, ['banned']]], 'PacemakerFailoverNotReady web node1'],
  [
    'a forgotten ban, while a guest is off',
    [
      [60, guest('healthy', true)],
      [30, guest('banned', false)],
    ],
    'PacemakerFailoverNotReady web node1',
  ],
  [
    'a forgotten ban, while Pacemaker often has no prediction',
    withoutSteadyPrediction,
    'PacemakerFailoverNotReady web node1',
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
    'PacemakerResourceFailing vip node1',
    'PacemakerResourceFailing vip node2',
  ],
  [
    'a resource fails twice within an hour',
    [
      [58, failed(1, 'node1')],
      [5, failed(2, 'node1')],
    ],
    'PacemakerResourceFailing vip node1',
  ],
  [
    'a resource fails once an hour',
    [
      [61, failed(1, 'node1')],
      [5, failed(2, 'node1')],
    ],
    'PacemakerResourceFailing vip node1',
  ],
  ['a resource has failed twice, hours ago', [[60, failed(2)]]],
  ['a node is in standby for an update', [[60, ['standby']]]],
  ['a node stays in standby', [[300, ['standby']]], 'PacemakerUnattended node2'],
  ['the cluster is in maintenance', [[60, ['maintenance']]]],
  ['the cluster stays in maintenance', [[300, ['maintenance']]], 'PacemakerUnattended'],
  ['fencing is disabled', [[90, withoutFencing]], 'PacemakerFencingDisabled'],
  ['fencing is disabled for some work', [[30, withoutFencing]]],
  ['Pacemaker is stopped or frozen', [[7, silent]], 'PacemakerDown node1'],
  ['Pacemaker restarts', [[1, silent]]],
  ['a rolling upgrade', [1, 2].flatMap(upgradeNode)],
  [
    'Pacemaker has been stopped for six days',
    [[6 * DAY, silent]],
    'PacemakerDown node1',
  ],
  [
    'a node has been in standby for two days',
    [[2 * DAY, ['standby']]],
    'PacemakerUnattended node2',
  ],
  [
    'a node stays in standby for good',
    [[4 * DAY, ['standby']]],
    'PacemakerFailoverNotReady db node1',
    'PacemakerUnattended node2',
    'PacemakerFailoverNotReady ping node1',
    'PacemakerFailoverNotReady web node1',
  ],
];

/** The helper's prediction for a failure of node1. */
const failoverPredictions: Readonly<Record<string, string>> = {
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
  const tracker = new AlertTracker();
  const fired = new Set<string>();
  for (const [minutes, situation] of [
    [70, healthy],
    ...events,
    [5, healthy],
  ] as const) {
    const evaluation = await evaluateSituation(situation);
    for (let second = 0; second < 60 * minutes; second += 15) {
      vi.advanceTimersByTime(15_000);
      for (const { state, check, labels } of tracker.update(evaluation))
        if (state === 'firing')
          fired.add([check.id, ...Object.values(labels)].join(' '));
    }
  }
  expect([...fired].sort()).toEqual(alerts.sort());
});

/** Evaluates the checks that node1 reports. Pacemaker never runs on node3, which only votes. */
async function evaluateSituation([
  recording,
  from = '',
  to = '',
  ...failed
]: Situation) {
  const time = new Date().toISOString();
  const failures = failed.map(
    (node) =>
      `<failure op_key="vip_start_0" node="${node}" task="start" exitstatus="error" last-rc-change="${time}"/>`,
  );
  const pacemaker = new PacemakerStatusReader((name) => {
    if (name === 'format') return undefined;
    if (/configuration|reasons|savedCib/.test(name)) return { text: '', ageMs: 0 };
    if (name === 'losses')
      return { text: failoverPredictions[recording] ?? '', ageMs: 0 };
    const xml = readFileSync(
      `test/collectors/pacemaker/situations/${recording}-${name}.xml`,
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
    return { text, ageMs: 0 };
  });
  const corosync = createDemoCorosync();
  corosync.groups.set('crmd\0', new Map([1, 2].map((id) => [id, 1])));
  const local = await new ClusterMonitor({
    corosync,
    readers: [pacemaker],
    joinsGroups: true,
  }).read();
  const state = {
    ...local,
    peerReports: { ...local.peerReports, 2: { quorate: true, blockedResources: [] } },
  };
  const evaluation = evaluateChecks(state);
  return {
    ...evaluation,
    problems: selectProblemsReportedByThisNode(state, evaluation.problems),
  };
}
