import { CorosyncSyncStuck } from '../../exporter/collectors/corosync/checks/blocked.ts';
import { CorosyncNodeWithoutQuorum } from '../../exporter/collectors/corosync/checks/quorum-loss.ts';
import { CorosyncExporterCollectorFailed } from '../../exporter/health/checks.ts';
import { fillTemplate } from '../../exporter/util/text.ts';
import {
  annotate,
  annotateFromCheck,
  CLUSTER_PREFIX,
  describeClusterAlert,
} from './annotations.ts';
import { createClusterCauseTemplates } from './cluster-cause.ts';
import {
  dedent,
  MAX_SCRAPE_AGE,
  NON_IDENTIFYING_LABELS,
  nest,
  type Rule,
} from './rule.ts';
import {
  DEFAULT_JOB_TARGETS,
  FAILED_TARGETS,
  selectAmbiguousClusters,
} from './target-rules.ts';

// The alerts that no exporter can raise alone, because only Prometheus sees all nodes.
// docs/development/design/alert-evaluation.md explains the design, and test/alert-timelines
// tests it.
//
// A series that has ended while Prometheus was restarting stays visible for five minutes. So a
// series that an exporter can omit is read as its last value in a range, and the two that are
// never omitted, `up` and `corosync_up`, tell whether that value still holds. A recording rule
// cannot replace the repeated clauses: its results would outlive a restart too.
//
// Prometheus reads every selector, even if the other operand is empty, so each one costs CPU time
// in a healthy cluster too.

const NO_QUORUM = CorosyncNodeWithoutQuorum;
const QUORUM_LOSSES = 'corosync_quorum_losses_total';
/** Unlike the losses, this counts each restart of a quorate Corosync, whether clean or not. */
const QUORUM_ENDS = 'corosync_quorum_transitions_total{to="inquorate"}';

/** How long a node's last report is remembered: two scrapes a minute apart, and some slack. */
const MEMORY = '160s';
/**
 * How long a report counts in any case. It outlasts two missed scrapes at an interval of
 * 15 seconds, which a restart of the exporter can cause. It is also the time until the nodes
 * that have lost power stop counting as quorate.
 */
const GRACE = '47s';

/** Nodes whose Corosync responded in the latest scrape. */
const RESPONDING_NODES = `corosync_up == 1 and last_over_time(up[${MAX_SCRAPE_AGE}]) == 1`;

/**
 * Nodes that were quorate within the longest scrape interval. This is cheaper than QUORATE_NODES,
 * but counts a failed node for longer, so it suits only conditions that must last longer still.
 */
const RECENTLY_QUORATE_NODES = `last_over_time(corosync_quorum_quorate[${MAX_SCRAPE_AGE}]) == 1`;

/** Nodes that last reported quorum, and are not gone. */
const QUORATE_NODES = dedent(`
  last_over_time(corosync_quorum_quorate[${GRACE}]) == 1
  or last_over_time(corosync_quorum_quorate[${MEMORY}]) == 1
    and last_over_time(corosync_up[${MEMORY}]) == 1
    and (up == 1 or idelta(up[${MEMORY}]) < 0)`);

/** Once one of its nodes is among these, all nodes of a cluster have had their first scrape. */
const NODES_SCRAPED_TWICE = `count_over_time(up[130s]) > 1 and last_over_time(corosync_up[${MEMORY}])`;

/** Nodes that last reported no quorum. */
const INQUORATE_NODES = `last_over_time(corosync_quorum_quorate[${MEMORY}]) == 0`;

/** Exporters that evaluate their checks, and so apply the delays of exporter.yml. */
const EVALUATING_EXPORTERS = dedent(`
  min by (cluster, instance) (last_over_time(corosync_exporter_collector_success{collector=~"corosync|health"}[${MEMORY}])) == 1
  unless on (cluster, instance) last_over_time(corosync_health_check{check="${CorosyncExporterCollectorFailed.id}", collector="health"}[${MEMORY}])`);

/**
 * Nodes whose alert delay has elapsed. The health check only contributes that delay: without a
 * working one, the default applies.
 */
const OVERDUE_NODES = `last_over_time(corosync_health_check{check="${NO_QUORUM.id}", state="firing"}[${MEMORY}])
or on (cluster, instance) max_over_time(corosync_quorum_lost_seconds[${MEMORY}]) > ${NO_QUORUM.forSeconds}
unless on (cluster, instance) ${nest(EVALUATING_EXPORTERS)}`;

/**
 * Nodes that have no quorum at a time when another node has it. Two values alone do not show
 * that, because the nodes are scraped one after the other. Either a quorate node misses the
 * node, or a node that is still quorate was scraped after the loss.
 */
const NODES_OUTSIDE_QUORUM = `corosync_node_info{local="true"} and on (cluster, node_id, node) ${nest(
  `last_over_time(corosync_membership_member[${MEMORY}]) == 0\nand on (cluster, instance) ${nest(QUORATE_NODES)}`,
)}
or corosync_quorum_lost_seconds > 150
  and on (cluster) last_over_time(corosync_quorum_quorate[75s] offset 75s) == 1
  and on (cluster) ${RECENTLY_QUORATE_NODES}`;

/**
 * Selects the clusters whose alert Alertmanager still has. After an outage of Prometheus, an old
 * ALERTS stays visible for five minutes, but Alertmanager can have resolved that alert after three.
 */
function selectOpenAlert(alert: string): string {
  const selector = `ALERTS{alertname="${alert}", alertstate="firing"}`;
  return `group by (cluster) (${selector} and last_over_time(${selector}[3m]))`;
}

/** Keeps a cluster's alert firing while one of the conditions has a series for that cluster. */
const prolong = (alert: string, ...conditions: readonly string[]): string =>
  `or ${selectOpenAlert(alert)}\nand on (cluster) ${nest(conditions.join('\nor '))}`;

/**
 * After an outage, nodes that still report it in the 30 seconds after quorum has returned. At their
 * next scrape, they report at once which others are still missing.
 */
const RECOVERING_NODES = dedent(`
  corosync_health_check{check="${NO_QUORUM.id}", state="firing"}
    unless on (cluster) (corosync_quorum_quorate == 1 and corosync_quorum_quorate offset 30s == 1)`);

/** Nodes that have recently reported on their quorum, but not in the latest scrape. That proves no end of an alert. */
const UNHEARD_NODES = `last_over_time(corosync_quorum_quorate[${MEMORY}]) unless corosync_quorum_quorate`;

/**
 * Selects the alerts that have just begun. Alertmanager sends a new alert only after its
 * `group_wait`, usually 30 seconds, so its predecessor must stay open meanwhile.
 */
function selectNewAlerts(pattern: string): string {
  const selector = `ALERTS{alertname=~"${pattern}"}`;
  return `${selector}\n  unless on (cluster, alertname) ${selector} offset 35s`;
}

const SERVICE_CHECKS =
  'corosync_health_check{check=~"Pacemaker(Down|NotRunning|ResourceDown|ResourceStarting)"}';

/**
 * The checks that say that the services have not come back, for up to four minutes after each has
 * appeared. The alert of that check has then taken over.
 */
const NEW_SERVICE_CHECKS = dedent(`
  ${SERVICE_CHECKS}
    unless on (cluster, check) ${SERVICE_CHECKS} offset 4m
    unless on (cluster, check) label_replace(pacemaker_up == 1, "check", "PacemakerDown", "", "")`);

/**
 * The time within which the losses of all nodes count as one interruption. It spans a failed scrape
 * at an interval of a minute. A longer time would combine more losses that are unrelated.
 */
const INTERRUPTION_RANGE = '4m';

/** The exact rise of a counter within INTERRUPTION_RANGE, also if the latest scrape has failed. */
const selectRise = (counter: string): string =>
  `(last_over_time(${counter}[${INTERRUPTION_RANGE}]) - min_over_time(${counter}[${INTERRUPTION_RANGE}]))`;

/** Selects a node whose own interface has failed. Its peers know only that it is gone. */
const OWN_NETWORK_FAULT = 'corosync_link_local_fault';

/** A second loss within MEMORY fires while its check is pending, and the firing texts are those of the first. */
const QUORUM_CHECK_STATES = 'pending|firing';

/** Without a working health check, the series has no label `node`. */
const NODE_NAME = '{{ or $labels.node $labels.instance }}';
const noQuorumLabels = {
  severity: 'critical',
  component: 'corosync',
  problem: NO_QUORUM.id,
};

/** The alerts about nodes without quorum. */
export const quorumRules: readonly Rule[] = [
  {
    comment:
      'A node is without quorum for longer than its delay, and a quorate node misses it, or was scraped after the loss.\nThe alert starts only while the node responds, and not while the cluster is regaining quorum, which the rule\nsees because it precedes CorosyncQuorumLost. It then lasts while the last reports still say so.',
    alert: NO_QUORUM.id,
    expr: [
      `max without (${NON_IDENTIFYING_LABELS}) ${nest(OVERDUE_NODES)}`,
      `and on (cluster, instance) ${INQUORATE_NODES}`,
      `and on (cluster, instance) ${nest(
        [
          nest(NODES_OUTSIDE_QUORUM),
          'and on (cluster, instance) (corosync_up == 1 and up == 1)',
          `unless on (cluster) ${nest(`${selectOpenAlert('CorosyncQuorumLost')}\nand on (cluster) ${RECOVERING_NODES}`)}`,
          `or ALERTS{alertname="${NO_QUORUM.id}"} and on (cluster) last_over_time(corosync_quorum_quorate[${MEMORY}]) == 1`,
        ].join('\n'),
      )}`,
    ].join('\n'),
    labels: {
      ...noQuorumLabels,
      node: NODE_NAME,
      about: NODE_NAME,
    },
    annotations: annotateFromCheck(
      {
        alert: NO_QUORUM.id,
        summary: `${CLUSTER_PREFIX}${fillTemplate(NO_QUORUM.summary, () => NODE_NAME)}`,
        impact: `Another node has quorum. ${fillTemplate(NO_QUORUM.impact, () => NODE_NAME)}`,
      },
      NO_QUORUM.id,
      ['cluster', 'instance'],
      { states: QUORUM_CHECK_STATES },
    ),
  },
  {
    comment: `A node is without quorum for longer than its delay, and no node is quorate. A node counts as quorate until it\nreports otherwise, or has been missing for ${GRACE} and two scrapes. A Prometheus that has just started first scrapes\nall nodes once. When quorum returns, the alert waits up to 30s for the next scrape of the other nodes.\nIf a node is still missing then, it overlaps with the alert about that node for 35s. It also lasts until the services are back.`,
    alert: 'CorosyncQuorumLost',
    expr: [
      `group by (cluster) ${nest(
        `${INQUORATE_NODES}\nand on (cluster, instance) ${nest(OVERDUE_NODES)}`,
      )}`,
      `and on (cluster) (${NODES_SCRAPED_TWICE})`,
      `unless on (cluster) ${nest(QUORATE_NODES)}`,
      prolong(
        'CorosyncQuorumLost',
        RECOVERING_NODES,
        selectNewAlerts(`CorosyncNodeMissing|${NO_QUORUM.id}`),
        NEW_SERVICE_CHECKS,
      ),
    ].join('\n'),
    labels: { ...noQuorumLabels, about: '{{ or $labels.cluster "" }}' },
    annotations: annotateFromCheck(
      describeClusterAlert('CorosyncQuorumLost'),
      NO_QUORUM.id,
      ['cluster'],
      {
        states: QUORUM_CHECK_STATES,
        preferred: OWN_NETWORK_FAULT,
        createCause: createClusterCauseTemplates,
      },
    ),
  },
  {
    comment:
      'While quorum flaps, the latest scrape of some node can always fall between two outages. The counters miss none.\nThe transitions include restarts of Corosync, so they need real losses on one node.\nAfter a gap in the scrapes, the increase() of VictoriaMetrics would count from zero.',
    alert: 'CorosyncQuorumFlapping',
    expr: `${dedent(`
      min by (cluster) (
        ${QUORUM_ENDS} - min_over_time(${QUORUM_ENDS}[5m])
        and on (cluster, instance) (corosync_up == 1 and up == 1)
      ) >= 3
      and on (cluster) ${QUORUM_LOSSES} - min_over_time(${QUORUM_LOSSES}[5m]) >= 3`)}\n${prolong('CorosyncQuorumFlapping', UNHEARD_NODES)}`,
    labels: { severity: 'critical', component: 'corosync' },
    annotations: annotate(describeClusterAlert('CorosyncQuorumFlapping')),
  },
  {
    comment: `Every node that had quorum within ${INTERRUPTION_RANGE} has lost it in that time, and quorum is back. The last line keeps the alert\nfor 10m, also if an exporter restarts and forgets its count.`,
    alert: 'CorosyncQuorumInterrupted',
    expr: dedent(`
      min by (cluster) (
        ${selectRise(QUORUM_LOSSES)}
        and on (cluster, instance) max_over_time(corosync_quorum_quorate[${INTERRUPTION_RANGE}]) == 1
      ) > 0
      and on (cluster) corosync_quorum_quorate == 1
      or group by (cluster) (ALERTS{alertname="CorosyncQuorumInterrupted"} unless ALERTS{alertname="CorosyncQuorumInterrupted"} offset 10m)`),
    labels: { severity: 'warning', component: 'corosync' },
    annotations: annotate(describeClusterAlert('CorosyncQuorumInterrupted')),
  },
];

/** Fires for each healthy cluster that meets what CorosyncQuorumLost needs from the labels. */
export const testRule = {
  alert: 'Test',
  expr: [
    `count by (cluster) ${nest(`${nest(QUORATE_NODES)}\nand ${NODES_SCRAPED_TWICE}`)}`,
    `unless on (cluster) ${selectAmbiguousClusters()}`,
  ].join('\n'),
  for: '10s',
  annotations: {
    summary: `${CLUSTER_PREFIX}test, the quorum alert sees {{ $value }} nodes`,
  },
} as const;

/**
 * The clusters that are expected to respond. A standalone node is no cluster, also while it
 * reboots.
 */
const KNOWN_CLUSTERS = dedent(`
  group by (cluster) (
    (
      last_over_time(corosync_up[1d])
      or ${FAILED_TARGETS}
      or ${DEFAULT_JOB_TARGETS}
    )
    unless on (cluster, instance) (last_over_time(corosync_standalone[15m]) unless max_over_time(corosync_up[15m]) == 1)
  )`);

/**
 * Quorate nodes that are scraped about once a minute, and may have missed only one scrape, as when
 * their exporter restarts. Together with `for`, the 80 seconds outlast their next scrape.
 * A target that Prometheus has only just begun to scrape has few samples too. Two samples of `up`
 * within 55 seconds show that its interval is shorter.
 */
const NODES_MISSED_ONCE = dedent(`
  last_over_time(corosync_quorum_quorate[80s]) == 1
  and count_over_time(corosync_up[${MEMORY}]) < 3
  unless count_over_time(up[55s]) > 1`);

/**
 * The first nodes of a silent cluster that are back without quorum, before the alert about that fires.
 * The gauge covers exporters without working checks, and the wait for a new target's second scrape.
 * A quorate node proves that the start is over, even if a pending check has outlived a restart of
 * Prometheus.
 */
const STARTING_NODES = dedent(`
  (
    corosync_health_check{check=~"${NO_QUORUM.id}|${CorosyncSyncStuck.id}", state="pending"}
    or corosync_quorum_lost_seconds > 0 <= ${(NO_QUORUM.forSeconds ?? 0) + 30}
  ) unless on (cluster) last_over_time(corosync_quorum_quorate[${GRACE}]) == 1`);

/**
 * What the quorate nodes say about each node: 0 from one that misses it, and 1 from the node
 * itself. A view that has changed between the last two scrapes is left out, because the other
 * node's scrape can be older than that change.
 */
const QUORATE_VIEWS = dedent(`
  (
    corosync_membership_member == 0
      unless idelta(corosync_membership_member[${MEMORY}]) < 0
    or corosync_node_info{local="true"}
      unless on (cluster, instance) idelta(${QUORUM_ENDS}[${MEMORY}]) > 0
  )
  and on (cluster, instance) ${RECENTLY_QUORATE_NODES}`);

/** The alerts about a cluster that is unreachable or split. */
export const reachabilityRules: readonly Rule[] = [
  {
    comment:
      'Service discovery can drop the targets of a dead cluster, so a cluster is remembered for a day.\nAt one scrape a minute, a quorate node must miss two.\nIf the first node returns without quorum, the alert lasts until CorosyncQuorumLost takes over.\nIt overlaps with its successor for 35s, and lasts until the services are back.',
    alert: 'CorosyncSilent',
    expr: `${KNOWN_CLUSTERS}\nunless on (cluster) (${RESPONDING_NODES})\nunless on (cluster) ${nest(NODES_MISSED_ONCE)}\n${prolong('CorosyncSilent', STARTING_NODES, selectNewAlerts('CorosyncQuorumLost|CorosyncNodeMissing'), NEW_SERVICE_CHECKS)}`,
    for: '45s',
    labels: { severity: 'critical', component: 'corosync' },
    annotations: annotate(
      describeClusterAlert('CorosyncSilent'),
      createClusterCauseTemplates({
        matchers: "check='CorosyncDown'",
        labels: ['cluster'],
      }),
    ),
  },
  {
    comment:
      'A quorate node misses another node (0) that is quorate too (1), so the average is between the two.\nIt must miss that node in two scrapes, which makes a delay of 90s at the shipped interval.',
    alert: 'CorosyncSplitBrain',
    expr: `count by (cluster) ${nest(
      `avg by (cluster, node_id, node) ${nest(QUORATE_VIEWS)} > 0 < 1`,
    )}\n${prolong('CorosyncSplitBrain', UNHEARD_NODES)}`,
    for: '75s',
    labels: { severity: 'critical', component: 'corosync' },
    annotations: annotate(describeClusterAlert('CorosyncSplitBrain')),
  },
];
