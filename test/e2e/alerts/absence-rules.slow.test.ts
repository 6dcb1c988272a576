import { ruleFiles } from '../../support/rule-files.ts';
import {
  type Series,
  simulateScrapes,
  type Timeline,
  test,
  testRules,
} from './promtool.ts';

const NODE3 = 'node="node3",node_id="3"';
const during =
  (from: number, until: number, value = 1): Timeline =>
  (second) =>
    second >= from && second < until ? value : 'stale';

const firing = (check: string, instance: string, labels = NODE3): string =>
  `corosync_health_check{cluster="lab",instance="${instance}",check="${check}",state="firing",${labels}}`;
const up = (instance: string): string =>
  `up{job="corosync",cluster="lab",instance="${instance}"}`;
const RESPONDING: Series = {
  [up('node1')]: 1,
  'corosync_up{job="corosync",cluster="lab",instance="node1"}': 1,
};
const LAST_FAILURE = `corosync_membership_node_last_loss_timestamp_seconds{cluster="lab",instance="node1",${NODE3}}`;

/** Each case has the alerts that must be firing at some seconds. */
const CASES: readonly (readonly [
  Series,
  Readonly<Record<number, readonly string[]>>,
])[] = [
  // A failure that CorosyncDown has reported is not reported again, but the next one is.
  [
    {
      ...RESPONDING,
      [firing('CorosyncDown', 'node3')]: during(30, 120),
      [firing('CorosyncNodeVanished', 'node1')]: 1,
      [LAST_FAILURE]: (second) => (second < 300 ? 5 : 300),
    },
    { 15: ['CorosyncNodeVanished'], 240: [], 360: ['CorosyncNodeVanished'] },
  ],
  // The same after an outage of the whole cluster.
  [
    {
      ...RESPONDING,
      [up('node1')]: (second) => Number(second > 150),
      [firing('CorosyncNodeVanished', 'node1')]: during(150, Infinity),
      [LAST_FAILURE]: during(150, Infinity, 5),
    },
    { 120: ['CorosyncSilent'], 240: [] },
  ],
  // The consequences of an absence end with it, even if their nodes are scraped later.
  [
    {
      ...RESPONDING,
      [up('node3')]: (second) => Number(second > 390),
      [firing('CorosyncNodeMissing', 'node1')]: during(0, 360),
      [firing('CorosyncOneVoteFromQuorumLoss', 'node2', 'node="node2"')]: during(
        0,
        390,
      ),
    },
    {
      345: [
        'CorosyncNodeMissing',
        'CorosyncOneVoteFromQuorumLoss',
        'CorosyncExporterDown',
      ],
      375: [],
    },
  ],
  // The holder of the reboot lock has booted, but its Corosync has not started yet.
  [
    {
      ...RESPONDING,
      [firing('CorosyncDown', 'node3', 'node="this node"')]: 1,
      [`corosync_exporter_reboot_lock_expiry_timestamp_seconds{cluster="lab",instance="node1",${NODE3}}`]:
        during(0, 60),
    },
    { 45: [], 90: ['CorosyncDown'] },
  ],
  // Only the holder of the reboot lock may be unreachable.
  ...['node3', 'node2'].map(
    (holder) =>
      [
        {
          ...RESPONDING,
          [up('node3')]: 0,
          [`corosync_exporter_reboot_lock_expiry_timestamp_seconds{cluster="lab",instance="node1",node="${holder}"}`]: 600,
        },
        { 390: holder === 'node3' ? [] : ['CorosyncExporterDown'] },
      ] as const,
  ),
];

test('an absence raises no alert after its all-clear, or during an approved reboot', () => {
  const tests = CASES.map(([series, expected]) => ({
    ...simulateScrapes(series, 15, 420),
    promql_expr_test: Object.entries(expected).map(([second, names]) => ({
      expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: `${second}s`,
      exp_samples: names.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
    })),
  }));
  testRules(ruleFiles, 15, tests);
});
