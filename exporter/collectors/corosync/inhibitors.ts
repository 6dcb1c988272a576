import type { Inhibitor } from '../../model/check.ts';

/**
 * The `inhibitedBy` list for health checks that need current data from Corosync. It
 * suppresses them while Corosync is down or in a membership change.
 */
export const WITHOUT_COROSYNC: readonly Inhibitor[] = [
  'CorosyncDown',
  'CorosyncSyncStuck',
];

/**
 * The `inhibitedBy` list for health checks that are only meaningful in a stable partition
 * with quorum. It suppresses them while the local node is not in such a partition.
 */
export const WITHOUT_QUORUM: readonly Inhibitor[] = [
  ...WITHOUT_COROSYNC,
  'CorosyncNodeNotConfigured',
  'CorosyncNodeUnresponsive',
  'CorosyncNodeWithoutQuorum',
];
