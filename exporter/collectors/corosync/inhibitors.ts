import type { Inhibitor } from '../../model/check.ts';

/** Inhibits a check that needs current data from Corosync. */
export const WITHOUT_COROSYNC: readonly Inhibitor[] = [
  'CorosyncDown',
  'CorosyncSyncStuck',
];

/** Inhibits a check that is only meaningful in a stable partition with quorum. */
export const WITHOUT_QUORUM: readonly Inhibitor[] = [
  ...WITHOUT_COROSYNC,
  'CorosyncNodeNotConfigured',
  'CorosyncNodeUnresponsive',
  'CorosyncNodeWithoutQuorum',
];
