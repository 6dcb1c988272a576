import { expect, test } from 'vitest';
import { PROMETHEUS_ONLY_ALERTS } from '../../../exporter/health/catalog.ts';
import { ruleFiles } from '../../support/rule-files.ts';
import {
  type Series,
  type SeriesValue,
  simulateScrapes,
  type Timeline,
  testRules,
} from './promtool.ts';

// Tests the alerts that are written in PromQL, with promtool and constructed series.

/** The fault lasts from minute 5 to minute 17. */
const during =
  (value: number, otherwise = 0) =>
  (second: number) =>
    second >= 300 && second < 1020 ? value : otherwise;
const node = (name: string, instance: number, more = '') =>
  `${name}{job="corosync",cluster="lab",instance="node${instance}"${more}}`;
const onAll = (name: string, value: SeriesValue, more = ''): Series =>
  Object.fromEntries([1, 2, 3].map((instance) => [node(name, instance, more), value]));

/** Returns a function that adds one series of node1 to the others. */
const one =
  (name: string, labels = '', others: Series = {}) =>
  (value: SeriesValue) => ({ ...others, [node(name, 1, labels)]: value });

/** A series of a node that Prometheus does not scrape during the fault. */
const missing = (second: number) => (second < 300 || second >= 1020 ? 1 : undefined);

/** A series that exists only during the fault. */
const onlyDuringFault = (second: number) =>
  second >= 300 && second < 1020 ? 1 : 'stale';

/** The labels of the node that a series describes. */
const about = (id: number, name = 'node') => `,node_id="${id}",node="${name}${id}"`;

/**
 * A cluster that splits into these partitions during the fault. The nodes in `quorate`
 * keep quorum.
 */
const split = (
  sides: readonly number[][],
  quorate: readonly number[],
  name = 'node',
): Series => {
  const nodes = sides.flat();
  const side = (id: number) => sides.find((side) => side.includes(id));
  const reported = (id: number): [string, SeriesValue][] => {
    const series = (metric: string, more = '') =>
      `${metric}{job="corosync",cluster="lab",instance="${name}${id}.example.org:15405"${more}}`;
    const views = nodes.flatMap((other): [string, SeriesValue][] => [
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

/** A node with an exporter before 0.7.0, which loses quorum during the fault. */
const oldWithoutQuorum = (id: number): Series => ({
  [node('corosync_quorum_quorate', id)]: during(0, 1),
  [node('corosync_quorum_lost_seconds', id)]: (second) => during(second - 300)(second),
});

const withoutQuorum = (id: number): Series => ({
  ...oldWithoutQuorum(id),
  [node('corosync_exporter_collector_success', id, ',collector="corosync"')]: 1,
  [node(
    'corosync_health_check',
    id,
    `,check="CorosyncNodeWithoutQuorum",state="firing",node="node${id}"`,
  )]: onlyDuringFault,
});

const quorate = (id: number): Series => ({ [node('corosync_quorum_quorate', id)]: 1 });

/** Its last values remain visible, as after a restart of Prometheus. */
const poweredOff = (id: number): Series => ({
  ...quorate(id),
  [node('up', id)]: during(0, 1),
});

/** For each alert: series that make it fire, and similar ones that must not. */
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
  CorosyncQuorumLost: {
    fires: [
      { ...withoutQuorum(1), ...withoutQuorum(2), ...withoutQuorum(3) },
      { ...withoutQuorum(1), ...poweredOff(2), ...poweredOff(3) },
      { ...oldWithoutQuorum(1), ...poweredOff(2), ...poweredOff(3) },
    ],
    quiet: [
      { ...withoutQuorum(1), ...quorate(2) },
      { ...oldWithoutQuorum(1), ...quorate(2) },
      // exporter.yml mutes the check, so the duration of a new exporter does not count.
      {
        ...oldWithoutQuorum(1),
        [node('corosync_exporter_collector_success', 1, ',collector="corosync"')]: 1,
      },
    ],
  },
  CorosyncNodeWithoutQuorum: {
    fires: [
      { ...withoutQuorum(1), ...quorate(2) },
      { ...oldWithoutQuorum(1), ...quorate(2) },
    ],
    quiet: [
      { ...withoutQuorum(1), ...withoutQuorum(2) },
      { ...withoutQuorum(1), ...poweredOff(2) },
    ],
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
    fires: one('corosync_exporter_build_info', ',version="0.5.0"')(onlyDuringFault),
    quiet: one('corosync_exporter_build_info', ',version="0.6.0"')(1),
  },
};

const node2HasQuorum = {
  ...onAll('corosync_quorum_quorate', 1),
  [node('corosync_node_info', 2, `${about(2)},local="true"`)]: 1,
};

/** An alert, a value that is quiet, one that fires it after the delay, and their series. */
type Threshold = readonly [
  alert: string,
  quiet: number | undefined,
  fires: number | undefined,
  delaySeconds: number,
  series: (value: Timeline) => Series,
];

const thresholds: readonly Threshold[] = [
  ['CorosyncQuorumLost', 20, 21, 0, one('corosync_quorum_lost_seconds')],
  [
    'CorosyncNodeWithoutQuorum',
    20,
    21,
    0,
    one('corosync_quorum_lost_seconds', '', quorate(2)),
  ],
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
];

test('CorosyncNodeWithoutQuorum does not fire while quorum returns to one node after another', () => {
  // node2 is scraped as quorate one minute before node1.
  const returning = (name: string) => ({
    [node('corosync_quorum_quorate', 2)]: (second: number) =>
      second < 960 ? 'stale' : 1,
    [node(name, 2)]: (second: number) => Number(second >= 960),
  });
  const count =
    'count(count_over_time(ALERTS{alertname="CorosyncNodeWithoutQuorum"}[30m]))';
  const tests = ['up', 'corosync_up', 'corosync_quorum_quorate'].map((name) => ({
    ...simulateScrapes({ ...withoutQuorum(1), ...returning(name) } as Series, 15, 1800),
    promql_expr_test: [{ expr: count, eval_time: '25m', exp_samples: [] }],
  }));
  testRules(ruleFiles, 15, tests);
});

test('with one scrape a minute, CorosyncNodeWithoutQuorum does not fire when quorum returns', () => {
  // Quorum returns at 600 s. node2 is scraped five seconds later, and node1 after 55 s.
  const scraped = (
    name: string,
    id: number,
    phase: number,
    before: string,
    after: string,
  ) => ({
    series: node(
      name,
      id,
      name === 'corosync_health_check'
        ? ',check="CorosyncNodeWithoutQuorum",state="firing"'
        : '',
    ),
    values: Array.from({ length: 180 }, (_, step) => {
      if ((5 * step) % 60 !== phase) return '_';
      return 5 * step < 600 ? before : after;
    }).join(' '),
  });
  const input_series = [
    scraped('corosync_quorum_quorate', 2, 5, '0', '1'),
    scraped('corosync_quorum_quorate', 1, 55, '0', '1'),
    scraped('corosync_health_check', 1, 55, '1', 'stale'),
  ];
  const count = (name: string) =>
    `count(count_over_time(ALERTS{alertname="${name}"}[15m]))`;
  const promql_expr_test = [
    {
      expr: count('CorosyncQuorumLost'),
      eval_time: '14m',
      exp_samples: [{ labels: '{}', value: 1 }],
    },
    { expr: count('CorosyncNodeWithoutQuorum'), eval_time: '14m', exp_samples: [] },
  ];
  testRules(ruleFiles, 5, [{ input_series, promql_expr_test }]);
});

test.each([
  ['every 25 seconds', (second: number) => Math.floor(second / 25), 1],
  ['once', (second: number) => Number(second >= 990), 0],
])(
  'CorosyncQuorumLost discounts a quorate node only if its quorum flaps: lost %s',
  (_, losses, alerts) => {
    // Prometheus happens to scrape node2 only between the outages.
    const series = {
      ...withoutQuorum(1),
      [node('corosync_quorum_quorate', 2)]: 1,
      [node('corosync_quorum_transitions_total', 2, ',to="inquorate"')]: losses,
    };
    const expr = 'count(ALERTS{alertname="CorosyncQuorumLost"}) or vector(0)';
    const exp_samples = [{ labels: '{}', value: alerts }];
    testRules(ruleFiles, 15, [
      {
        ...simulateScrapes(series, 15, 1020),
        promql_expr_test: [{ expr, eval_time: '1020s', exp_samples }],
      },
    ]);
  },
);

test('each alert that exists only in Prometheus has a case and a threshold', () => {
  for (const tested of [Object.keys(cases), thresholds.map(([alert]) => alert)])
    expect(tested).toEqual(expect.arrayContaining([...PROMETHEUS_ONLY_ALERTS]));
});

// Checks just before and after the delay, so a change by one fifteenth is noticed.
test.each(thresholds)(
  '%s is quiet at %s, and fires at %s after %i s',
  (alert, quiet, fires, delay, series) => {
    const step = delay / 15 || 15;
    const start = 30 * step;
    const input = series((second) => (second < start ? quiet : fires));
    const promql_expr_test = [-1, 1].map((side) => ({
      expr: `count(ALERTS{alertname="${alert}", alertstate="firing"}) or vector(0)`,
      eval_time: `${start + delay + side * step}s`,
      exp_samples: [{ value: Number(side > 0), labels: '{}' }],
    }));
    testRules(ruleFiles, step, [
      { ...simulateScrapes(input, Math.min(step, 60), 2 * start), promql_expr_test },
    ]);
  },
);

// One minute is the default interval of Prometheus.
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
      ...simulateScrapes(series, interval, 1800),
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
    testRules(ruleFiles, evaluation, tests);
  },
);
