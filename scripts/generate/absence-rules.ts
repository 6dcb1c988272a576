import { nest } from './rule.ts';

// Keeps the alerts about an absent node from reporting an incident again after its all-clear.
// Alertmanager cannot do that: its inhibition ends with the inhibiting alert. A healthy cluster
// has none of the series that these clauses read.

const selectFiring = (names: string): string =>
  `ALERTS{alertname=~"${names}", alertstate="firing"}`;

const CLUSTER_OUTAGES = 'CorosyncQuorumLost|CorosyncSilent';
const NODE_OUTAGES = 'CorosyncDown|CorosyncNodeWithoutQuorum';
const ABSENCES = `${NODE_OUTAGES}|CorosyncNodeMissing`;

/** Alerts that have ended in the last minute. Not every node has been scraped since then. */
const selectJustEnded = (names: string): string =>
  `(last_over_time(${selectFiring(names)}[1m]) unless ${selectFiring(names)})`;

/**
 * Nodes whose last failure precedes the end of one of these alerts. The alert must have fired for
 * long enough to be sent.
 */
const selectReportedFailures = (names: string, labels: string): string =>
  nest(
    [
      'max by (cluster, node) (corosync_membership_node_last_loss_timestamp_seconds)',
      `< on (${labels}) group_left max by (${labels}) (max_over_time((timestamp(${selectFiring(names)}) and ${selectFiring(names)} offset 15s)[1h:15s]))`,
    ].join('\n'),
  );

/** `instance` is the name of the node in the shipped prometheus.yml. */
const toInstance = (series: string): string =>
  `label_replace(${series}, "instance", "$1", "node", "(.*)")`;

const UNLESS_REBOOTING = `unless on (cluster, instance) ${toInstance('corosync_exporter_reboot_lock_expiry_timestamp_seconds')}`;

/**
 * The clauses that are appended to the expressions of these alerts. The rules must follow the
 * quorum rules in their group, in this order, to see the results of the same evaluation.
 */
export const ABSENCE_EXCLUSIONS: Readonly<Record<string, readonly string[]>> = {
  // After a boot, the exporter learns from Corosync which node it is on, so it cannot wait itself.
  CorosyncDown: [UNLESS_REBOOTING],
  CorosyncNodeMissing: [`unless on (cluster, node) ${selectJustEnded(NODE_OUTAGES)}`],
  CorosyncNodeVanished: [
    `unless on (cluster, node) ${selectReportedFailures(ABSENCES, 'cluster, node')}`,
    `unless on (cluster, node) ${selectReportedFailures(CLUSTER_OUTAGES, 'cluster')}`,
  ],
  CorosyncOneVoteFromQuorumLoss: [`unless on (cluster) ${selectJustEnded(ABSENCES)}`],
  CorosyncExporterDown: [
    UNLESS_REBOOTING,
    `unless on (cluster, instance) ${toInstance(selectJustEnded('CorosyncNodeMissing'))}`,
    `unless on (cluster) ${selectJustEnded(CLUSTER_OUTAGES)}`,
  ],
};
