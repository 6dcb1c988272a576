import { CorosyncNodeWithoutQuorum } from '../../exporter/collectors/corosync/checks.ts';
import { getAlertReferenceUrl } from '../../exporter/health/reference-url.ts';
import { fillTemplate } from '../../exporter/util/text.ts';
import { createCauseTemplate } from './check-rules.ts';
import { dedent, type Rule } from './rule.ts';

// The alerts that no exporter can raise alone, because only Prometheus sees all nodes.

const NO_QUORUM = CorosyncNodeWithoutQuorum;
const UNREACHABLE = 'up{job="corosync"} == 0';

/** Nodes without quorum. The duration serves exporters before 0.7.0, and a failed collector. */
const NODES_WITHOUT_QUORUM = `corosync_health_check{check="${NO_QUORUM.id}", state="firing"}
    or corosync_quorum_lost_seconds > ${NO_QUORUM.forSeconds}
      unless on (cluster, instance) corosync_exporter_collector_success{collector="corosync"} == 1`;

/**
 * Quorate nodes, except those that have lost quorum twice in two minutes. While quorum flaps,
 * the last scrape of some node can always fall between two outages.
 */
const QUORATE_NODES = `corosync_quorum_quorate == 1
  unless on (cluster, instance) ${UNREACHABLE}
  unless on (cluster, instance) changes(corosync_quorum_transitions_total{to="inquorate"}[2m]) >= 2`;

/**
 * Nodes that have been reachable and quorate for two minutes. When quorum returns, Prometheus
 * scrapes the nodes one after the other, so one current value would not prove a partition.
 * The range holds two values even with one scrape a minute.
 */
const STEADILY_QUORATE_NODES = `min_over_time(corosync_quorum_quorate[2m]) == 1
  unless on (cluster, instance) min_over_time(corosync_up[2m]) == 0
  unless on (cluster, instance) min_over_time(up{job="corosync"}[2m]) == 0`;

/** The series of an older exporter has no label `node`. */
const NODE_NAME = '{{ or $labels.node $labels.instance }}';
const noQuorumLabels = {
  severity: 'critical',
  component: 'corosync',
  problem: 'has no quorum',
};

/** The two alerts that read the check CorosyncNodeWithoutQuorum. */
export const quorumRules: readonly Rule[] = [
  {
    comment:
      'No reachable node is quorate, or its quorum flaps. After a restart, Prometheus shows the old values of a\ndead node for up to five minutes, but its "up" is already 0.',
    alert: 'CorosyncQuorumLost',
    expr: `group by (cluster) (\n  (\n    ${NODES_WITHOUT_QUORUM}\n  ) unless on (cluster, instance) ${UNREACHABLE}\n)\nunless on (cluster) (\n  ${QUORATE_NODES}\n)`,
    labels: { ...noQuorumLabels, about: '{{ $labels.cluster }}' },
    annotations: {
      summary: '{{ $labels.cluster }}: quorum lost',
      description: `No reachable node has quorum. Services that need quorum are stopped or blocked.\n${createCauseTemplate(NO_QUORUM.id, ['cluster'])}`,
      runbook_url: getAlertReferenceUrl('CorosyncQuorumLost'),
    },
  },
  {
    comment: 'Another partition has been quorate for two minutes.',
    alert: NO_QUORUM.id,
    expr: `max without (check, state) (\n  (\n    ${NODES_WITHOUT_QUORUM}\n  ) unless on (cluster, instance) ${UNREACHABLE}\n)\nand on (cluster) (\n  ${STEADILY_QUORATE_NODES}\n)`,
    labels: {
      ...noQuorumLabels,
      node: NODE_NAME,
      about: '{{ or $labels.about $labels.instance }}',
    },
    annotations: {
      summary: `{{ $labels.cluster }}: ${fillTemplate(NO_QUORUM.summary, () => NODE_NAME)}`,
      description: `The rest of the cluster has quorum. ${fillTemplate(NO_QUORUM.impact, () => NODE_NAME)}\n${createCauseTemplate(NO_QUORUM.id, ['cluster', 'instance'])}`,
      runbook_url: getAlertReferenceUrl(NO_QUORUM.id),
    },
  },
];

/** The alerts about a cluster that is unreachable or split. */
export const reachabilityRules: readonly Rule[] = [
  {
    comment:
      'After a restart, Prometheus may not know all nodes, and then "up" is old too. So values count for two\nminutes only.',
    alert: 'CorosyncSilent',
    expr: dedent(`
      max by (cluster) (
        corosync_up and timestamp(corosync_up) > time() - 120 or 0 * up{job="corosync"}
      ) == 0`),
    for: '30s',
    labels: { severity: 'critical', component: 'corosync' },
    annotations: {
      summary: '{{ $labels.cluster }}: no node is responding',
      description:
        'No node reports a working Corosync, so assume that quorum is lost. Next step, on any node: corosync-quorumtool -s',
      runbook_url: getAlertReferenceUrl('CorosyncSilent'),
    },
  },
  {
    comment:
      'A Prometheus that has just started needs up to a minute for its first scrape.',
    alert: 'CorosyncNoTargets',
    expr: 'absent_over_time(up{job="corosync"}[2m])',
    for: '90s',
    labels: { severity: 'critical', component: 'exporter' },
    annotations: {
      summary: 'Prometheus has no Corosync targets',
      description:
        'No cluster is monitored. All nodes were down when Prometheus started, or its configuration is wrong. Next step: open Status > Targets in Prometheus.',
      runbook_url: getAlertReferenceUrl('CorosyncNoTargets'),
    },
  },
  {
    comment: 'A quorate node misses another node that is quorate too.',
    alert: 'CorosyncSplitBrain',
    expr: dedent(`
      count by (cluster) (
        corosync_membership_member == 0
        and on (cluster, instance) corosync_quorum_quorate == 1
        and on (cluster, node_id, node) (
          corosync_node_info{local="true"} and on (cluster, instance) corosync_quorum_quorate == 1
          unless on (cluster, instance) ${UNREACHABLE}
        )
      )`),
    for: '90s',
    labels: { severity: 'critical', component: 'corosync' },
    annotations: {
      summary: '{{ $labels.cluster }}: split brain',
      description:
        'Two partitions have quorum at the same time, and both can write to the same data. Next step, on every node: corosync-quorumtool -s',
      runbook_url: getAlertReferenceUrl('CorosyncSplitBrain'),
    },
  },
];

/** The alert about an exporter that Prometheus cannot scrape. */
export const exporterDownRule: Rule = {
  alert: 'CorosyncExporterDown',
  expr: UNREACHABLE,
  for: '5m',
  labels: { severity: 'warning', component: 'exporter' },
  annotations: {
    summary: '{{ $labels.cluster }}: cannot scrape {{ $labels.instance }}',
    description:
      'The node is not monitored. It is down or unreachable, or its exporter is not running. Next step, on {{ $labels.instance }}: systemctl status corosync-exporter',
    runbook_url: getAlertReferenceUrl('CorosyncExporterDown'),
  },
};
