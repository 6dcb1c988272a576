import type { InhibitingCheckReference } from '../model/check.ts';

/**
 * The `inhibitedBy` list for health checks that need current data from Corosync. It
 * suppresses them while Corosync is down or in a membership change.
 */
export const COROSYNC_UNAVAILABLE_INHIBITORS: readonly InhibitingCheckReference[] = [
  'CorosyncDown',
  'CorosyncSyncStuck',
];

/**
 * The `inhibitedBy` list for health checks that are only meaningful in a stable partition
 * with quorum. It suppresses them while the local node is not in such a partition.
 */
export const NO_STABLE_QUORUM_INHIBITORS: readonly InhibitingCheckReference[] = [
  ...COROSYNC_UNAVAILABLE_INHIBITORS,
  'CorosyncNodeNotConfigured',
  'CorosyncNodeUnresponsive',
  'CorosyncNodeWithoutQuorum',
];

/**
 * The `inhibitedBy` list for the health checks of link quality. An unresponsive node does not
 * suppress them, because a bad link makes a node unresponsive again and again.
 */
export const LINK_QUALITY_INHIBITORS: readonly InhibitingCheckReference[] =
  NO_STABLE_QUORUM_INHIBITORS.filter((id) => id !== 'CorosyncNodeUnresponsive');
