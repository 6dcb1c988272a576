import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { createDemo } from '../../../exporter/demo/scenario.ts';
import { createDemoPacemaker } from '../../../exporter/demo/simulated-pacemaker.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { exposeText } from '../../support/expose-text.ts';
import { releasedRules, ruleFiles } from '../../support/rule-files.ts';
import { type Series, scrape, testLimits, testRules, type Value } from './promtool.ts';

/** The trouble lasts from the fifth minute to the seventeenth. */
const during =
  (value: number, otherwise = 0) =>
  (second: number) =>
    second >= 300 && second < 1020 ? value : otherwise;
const node = (name: string, instance: number, more = '') =>
  `${name}{job="corosync",cluster="lab",instance="node${instance}"${more}}`;
const onAll = (name: string, value: Value, more = ''): Series =>
  Object.fromEntries([1, 2, 3].map((instance) => [node(name, instance, more), value]));

/** This series of node1, beside others. */
const one =
  (name: string, labels = '', others: Series = {}) =>
  (value: Value) => ({ ...others, [node(name, 1, labels)]: value });

/** As when Prometheus has not found the node. */
const missing = (second: number) => (second < 300 || second >= 1020 ? 1 : undefined);

/** As while an old exporter runs. */
const missingLater = (second: number) => (second >= 300 && second < 1020 ? 1 : 'stale');

/** The labels of the node that a series is about. */
const about = (id: number, name = 'node') => `,node_id="${id}",node="${name}${id}"`;

/**
 * A cluster that splits into these sides. The nodes that are `quorate` keep their
 * quorum.
 */
const split = (
  sides: readonly number[][],
  quorate: readonly number[],
  name = 'node',
): Series => {
  const nodes = sides.flat();
  const side = (id: number) => sides.find((side) => side.includes(id));
  const reported = (id: number): [string, Value][] => {
    const series = (metric: string, more = '') =>
      `${metric}{job="corosync",cluster="lab",instance="${name}${id}.example.org:15405"${more}}`;
    const views = nodes.flatMap((other): [string, Value][] => [
      [
        series('corosync_node_info', `${about(other, name)},local="${other === id}"`),
        1,
      ],
      [
        series('corosync_membership_member', about(other, name)),
        side(id) === side(other) ? 1 : during(0, 1),
      ],
    ]);
    return [
      [series('corosync_quorum_quorate'), quorate.includes(id) ? 1 : during(0, 1)],
      ...views,
    ];
  };
  return Object.fromEntries(nodes.flatMap(reported));
};

/** What fires an alert, and something similar that does not. */
const cases: Readonly<
  Record<
    string,
    { readonly fires: Series | Series[]; readonly quiet: Series | Series[] }
  >
> = {
  CorosyncProblem: {
    fires: onAll(
      'corosync_exporter_alert',
      (second) => (second >= 300 && second < 1020 ? 1 : 'stale'),
      ',about="web",problem="is down",severity="critical"',
    ),
    quiet: onAll('corosync_exporter_problem', 1, ',about="web",problem="is down"'),
  },
  CorosyncSilent: {
    fires: [
      { ...onAll('up', during(0, 1)), ...onAll('corosync_up', missing) },
      // Prometheus restarts after a power failure, and knows only the nodes in
      // static_configs.
      {
        ...onAll('up', missing),
        ...onAll('corosync_up', missing),
        [node('up', 1)]: (second) =>
          second >= 300 && second < 420 ? undefined : during(0, 1)(second),
      },
    ],
    quiet: {
      ...onAll('up', during(0, 1)),
      [node('up', 2)]: 1,
      [node('corosync_up', 2)]: 1,
    },
  },
  CorosyncNoTargets: {
    fires: onAll('up', missing),
    quiet: onAll('up', (second) => (second >= 300 && second < 360 ? undefined : 1)),
  },
  CorosyncSplitBrain: {
    fires: [
      split([[1, 2], [3]], [1, 2, 3]),
      split(
        [
          [1, 2],
          [3, 4],
        ],
        [1, 2, 3, 4],
      ),
      split([[1], [2], [3]], [1, 2, 3]),
    ],
    quiet: [
      split([[1, 2], [3]], [1, 2]),
      // Prometheus has restarted since node3 failed, and still shows its last values.
      {
        ...split([[1, 2], [3]], [1, 2, 3]),
        ...Object.fromEntries(
          Object.entries(split([[1, 2, 3]], [1, 2, 3])).filter(([key]) =>
            key.includes('e="node3.'),
          ),
        ),
        'up{job="corosync",cluster="lab",instance="node3.example.org:15405"}': during(
          0,
          1,
        ),
      },
      // Two clusters with the same name, one of which misses a node.
      {
        ...split([[1, 2], [3]], [1, 2], 'db'),
        ...split([[1, 2, 3]], [1, 2, 3], 'web'),
      },
    ],
  },
  CorosyncExporterDown: {
    fires: { [node('up', 1)]: during(0, 1) },
    quiet: { 'up{job="node",instance="node1"}': during(0, 1) },
  },
  CorosyncExporterOld: {
    fires: one('corosync_exporter_build_info', ',version="0.5.0"')(missingLater),
    quiet: one('corosync_exporter_build_info', ',version="0.6.0"')(1),
  },
};

const node2HasQuorum = {
  ...onAll('corosync_quorum_quorate', 1),
  [node('corosync_node_info', 2, `${about(2)},local="true"`)]: 1,
};

testLimits('config/alerts.yml', [
  ['CorosyncProblem', undefined, 1, 0, one('corosync_exporter_alert')],
  ['CorosyncSilent', 1, 0, 30, (up) => onAll('corosync_up', up)],
  // Old values count for two minutes.
  [
    'CorosyncSilent',
    1,
    undefined,
    150,
    (up) => ({ ...onAll('corosync_up', up), ...onAll('up', 0) }),
  ],
  ['CorosyncNoTargets', 1, undefined, 210, (up) => onAll('up', up)],
  [
    'CorosyncSplitBrain',
    1,
    0,
    90,
    one('corosync_membership_member', about(2), node2HasQuorum),
  ],
  ['CorosyncExporterDown', 1, 0, 300, one('up')],
  [
    'CorosyncExporterOld',
    undefined,
    1,
    300,
    one('corosync_exporter_build_info', ',version="0.5.0"'),
  ],
]);

/** What node1 of the demo exposes when only these nodes have been here for ten minutes. */
async function exposedWith(...members: number[]): Promise<Series> {
  vi.useFakeTimers({ toFake: ['performance'] });
  const corosync = createDemo();
  const sources = [createDemoPacemaker(() => corosync.members)];
  const cluster = new ClusterMonitor({ corosync, sources, join: true });
  await cluster.read();
  corosync.join(members);
  for (let second = 0; second < 600; second += 15) {
    await cluster.read();
    vi.advanceTimersByTime(15_000);
  }
  const text = await exposeText(cluster)();
  vi.useRealTimers();
  const series = text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm);
  return {
    [node('up', 1)]: 1,
    ...Object.fromEntries(
      Array.from(series, ([, name = '', labels, value]) => [
        node(name, 1, labels && `,${labels}`),
        Number(value),
      ]),
    ),
  };
}

function expectAlerts(files: readonly string[], series: Series, ...alerts: string[]) {
  const samples = alerts.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 }));
  const expr = 'group by (alertname) (ALERTS{alertstate="firing"})';
  const promql_expr_test = [{ expr, eval_time: '25m', exp_samples: samples }];
  testRules(files, 60, [{ ...scrape(series, 60, 1800), promql_expr_test }]);
}

test('the alerts of 0.5.0 fire with the metrics of this exporter', async () => {
  expectAlerts(releasedRules, await exposedWith(1, 2), 'CorosyncQuorumLost');
  expectAlerts(
    releasedRules,
    await exposedWith(1, 2, 3, 4),
    'CorosyncNodeMissing',
    'CorosyncNodeVanished',
    'PacemakerFailoverNotReady',
  );
});

test('beside an exporter that is too old for them, the alerts say so', async () => {
  const series = await exposedWith(1, 2);
  const old = Object.entries(series)
    .filter(([name]) => !name.startsWith('corosync_exporter_alert'))
    .map(([name, value]) => [
      name.replace(/,version="[^"]*"/, ',version="0.5.0"'),
      value,
    ]);
  expectAlerts(ruleFiles, Object.fromEntries(old), 'CorosyncExporterOld');
});

test.each(ruleFiles)('the summaries of %s fit on a phone', (file) => {
  const summaries = readFileSync(file, 'utf8').matchAll(/summary: '?(.*?)'?$/gm);
  for (const [, summary = ''] of summaries) {
    expect(
      summary.replace(/{{.*?}}/g, 'ten-letter').length,
      summary,
    ).toBeLessThanOrEqual(60);
  }
});

// Prometheus scrapes once a minute unless it is told otherwise.
test.each([
  [15, 15],
  [15, 60],
  [60, 60],
])(
  'each alert fires for its fault, and not for a similar one, when scraped every %i s and evaluated every %i s',
  (interval, evaluation) => {
    const count = (alert: string) =>
      `count(ALERTS{alertname="${alert}", alertstate="firing"}) or vector(0)`;
    const check = (name: string, series: Series, alert: string, fires: boolean) => ({
      name,
      ...scrape(series, interval, 1800),
      promql_expr_test: [4, 16, 30].map((minute, i) => ({
        expr: `clamp_max(${count(alert)}, 1)`,
        eval_time: `${minute}m`,
        exp_samples: [{ value: Number(fires && i === 1), labels: '{}' }],
      })),
    });
    const tests = Object.entries(cases).flatMap(([alert, { fires, quiet }]) => [
      ...[fires].flat().map((series) => check(`${alert} fires`, series, alert, true)),
      ...[quiet]
        .flat()
        .map((series) => check(`${alert} stays quiet`, series, alert, false)),
    ]);
    testRules(['config/alerts.yml'], evaluation, tests);
  },
);

test('what several nodes report is one alert, with the way to its runbook', () => {
  const problem = (instance: number, about: string, what: string, severity: string) =>
    node(
      'corosync_exporter_alert',
      instance,
      `,about="${about}",problem="${what}",severity="${severity}"`,
    );
  const series = [
    problem(1, 'node2', 'has another corosync.conf', 'warning'),
    problem(3, 'node2', 'has another corosync.conf', 'warning'),
    problem(3, 'db', 'is down', 'critical'),
  ];
  const alert = (
    about: string,
    what: string,
    severity: string,
    id: string,
    on: string,
  ) => ({
    exp_labels: { cluster: 'lab', about, problem: what, severity },
    exp_annotations: {
      summary: `lab: ${about} ${what}`,
      description: `"corosync-exporter check" says why, and what to type. Run it on ${on}`,
      runbook_url: `https://example.org/corosync-exporter/blob/main/docs/problems.md#${id}`,
    },
  });
  const exp_alerts = [
    alert(
      'node2',
      'has another corosync.conf',
      'warning',
      'has-another-corosyncconf',
      'node1 node3',
    ),
    alert('db', 'is down', 'critical', 'is-down', 'node3'),
  ];
  testRules(['config/alerts.yml'], 60, [
    {
      input_series: series.map((series) => ({ series, values: '1x5' })),
      alert_rule_test: [{ alertname: 'CorosyncProblem', eval_time: '3m', exp_alerts }],
    },
  ]);
});
