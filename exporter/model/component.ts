/**
 * Why a component has no status:
 *
 * - `unwatched`: the daemon runs, but no helper publishes its status, or its collector is
 *   disabled.
 * - `incompatible`: the helper writes a format that this exporter does not understand.
 * - `silent`: the daemon should respond on this node, but does not.
 * - `outdated`: Corosync does not respond fully, or a membership change is in progress.
 *   The daemon may not have noticed that yet, so its status is stale.
 */
export type NoStatusReason = 'unwatched' | 'incompatible' | 'silent' | 'outdated';

/** What one read has found out about a component such as Pacemaker or DRBD. */
export interface ComponentReading<Status extends object = object> {
  /** Whether the cluster has this component. Undefined if that is unknown. */
  readonly isInstalled: boolean | undefined;
  /** The current status. It is never stale. */
  readonly status?: Status;
  /** Why there is no status. A component that is not installed needs no reason. */
  readonly noStatusReason?: NoStatusReason;
}

/** The reading of a component that the cluster does not have. */
export const NOT_INSTALLED: ComponentReading<never> = { isInstalled: false };

/** The reading of a component about which nothing could be found out. */
export const UNKNOWN_COMPONENT: ComponentReading<never> = {
  isInstalled: undefined,
  noStatusReason: 'outdated',
};

/** Creates the reading of an installed component from its status, or the reason for none. */
export const createReading = <Status extends object | NoStatusReason>(
  status: Status,
): ComponentReading<Extract<Status, object>> =>
  typeof status === 'string'
    ? { isInstalled: true, noStatusReason: status }
    : { isInstalled: true, status: status as Extract<Status, object> };

/** Returns a component's current status, or undefined if it has none. */
export const getStatusIfAvailable = <Status extends object>(
  reading: ComponentReading<Status>,
): Status | undefined => reading.status;

/** Whether a daemon responds on the local node. Undefined if that is unknown. */
export function isDaemonResponding(reading: ComponentReading): boolean | undefined {
  if (reading.noStatusReason === 'silent') return false;
  return reading.status && true;
}
