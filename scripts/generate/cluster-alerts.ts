/** What an alert that only Prometheus evaluates says, in a notification and on the dashboards. */
export interface ClusterAlertTexts {
  /** A clause that can follow the name of the cluster. */
  readonly summary: string;
  readonly impact: string;
  readonly nextStep: string;
}

/** The texts of the alerts that have no `corosync_health_check_info`. */
export const CLUSTER_ALERTS = {
  CorosyncQuorumLost: {
    summary: 'quorum lost',
    impact:
      'No reachable node has quorum. Services that need quorum cannot start, and can be stopped or blocked.',
    nextStep: 'on any node: corosync-quorumtool -s',
  },
  CorosyncQuorumFlapping: {
    summary: 'quorum is flapping',
    impact:
      'Every responding node has lost quorum at least three times in five minutes. Services that need quorum can be interrupted each time.',
    nextStep: 'on any node: corosync-exporter history',
  },
  CorosyncQuorumInterrupted: {
    summary: 'each node has lost quorum',
    impact:
      'Every responding node was without quorum for a time, at once or in turn. Services that need quorum may have been stopped or blocked.',
    nextStep: 'on any node: corosync-exporter history',
  },
  CorosyncSilent: {
    summary: 'no node reports a working Corosync',
    impact: 'The state of the cluster is unknown, so assume that quorum is lost.',
    nextStep: 'on any node: corosync-exporter status',
  },
  CorosyncSplitBrain: {
    summary: 'split brain',
    impact:
      'Two partitions have quorum at the same time, and both can write to the same data.',
    nextStep: 'on every node: corosync-quorumtool -s',
  },
  CorosyncNoTargets: {
    summary: 'Prometheus has no Corosync targets',
    impact: 'No cluster is monitored.',
    nextStep: 'open Status > Targets in Prometheus.',
  },
  CorosyncClusterLabelAmbiguous: {
    summary: 'several clusters share this label',
    impact: 'CorosyncQuorumLost cannot fire while any of these clusters has quorum.',
    nextStep:
      'give the targets of each cluster their own label cluster in prometheus.yml.',
  },
  CorosyncTargetLabelConflict: {
    summary: "a target label conflicts with the exporter's",
    impact: 'Alerts and dashboards can miss a fault, or name the wrong object.',
    nextStep: 'in prometheus.yml, set honor_labels: true, or rename the label.',
  },
} as const satisfies Record<string, ClusterAlertTexts>;
