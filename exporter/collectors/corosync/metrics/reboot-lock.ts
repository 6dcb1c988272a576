import type { MetricDefinition } from '../../../model/metric.ts';
import { getNodeMetricLabels } from '../../../model/node.ts';
import type { CorosyncState } from '../../state.ts';

/** The metrics about the cluster-wide reboot lock. */
export const rebootLockMetrics: readonly MetricDefinition<CorosyncState>[] = [
  {
    name: 'corosync_exporter_reboot_lock_expiry_timestamp_seconds',
    type: 'gauge',
    help: 'When the reboot lock that the node holds expires, in seconds since the Unix epoch. Absent while no node holds it.',
    labelNames: ['node_id', 'node'],
    read: ({ rebootLockHolder: holder, rebootLockExpiresAt: expiresAt }) =>
      holder === undefined || expiresAt === undefined
        ? []
        : [[getNodeMetricLabels(holder), Math.floor(expiresAt / 1000)]],
  },
];
