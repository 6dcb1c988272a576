/**
 * Why the exporter cannot reach the local Corosync.
 *
 * - `stopped`: nothing accepts connections.
 * - `refused`: Corosync denies access to this user.
 * - `frozen`: a request timed out.
 * - `isolated`: Corosync's shared memory is not visible, as in a container.
 * - `full`: no shared memory is left.
 */
export type CorosyncUnreachableReason =
  'stopped' | 'refused' | 'frozen' | 'isolated' | 'full';

/**
 * The reason in a snapshot. `notReady` is a Corosync that runs, but has refused all clients for
 * longer than a start takes. Events and the API have frozen values, and call it `stopped`.
 */
export type CorosyncOutage = CorosyncUnreachableReason | 'notReady';

/** What the operator is shown when the exporter cannot reach Corosync. */
export interface CorosyncUnreachableDescription {
  readonly title: string;
  /** The observation, and what it can mean. */
  readonly explanation: string;
  /** The command to run next. */
  readonly command: string;
  /** Only the exporter's access is affected, so Corosync itself may be healthy. */
  readonly corosyncMayBeHealthy: boolean;
}

/** Shows why Corosync does not start, or has exited. Corosync logs each refusal, and the exporter tries once a second. */
export const SHOW_COROSYNC_LOG =
  "grep -v 'Denied connection' <(journalctl -u corosync -b)";

/** Title, explanation and suggested command for each reason why Corosync is unreachable. */
export const COROSYNC_UNREACHABLE_DESCRIPTIONS: Readonly<
  Record<CorosyncOutage, CorosyncUnreachableDescription>
> = {
  stopped: {
    title: 'Cannot connect to Corosync',
    explanation: 'Corosync accepts no connections, so it is probably not running',
    command: 'systemctl status corosync',
    corosyncMayBeHealthy: false,
  },
  notReady: {
    title: 'Corosync refuses clients',
    explanation:
      'Corosync is running, but refuses clients (CS_ERR_TRY_AGAIN). It may be unable to form its first membership',
    command: SHOW_COROSYNC_LOG,
    corosyncMayBeHealthy: false,
  },
  refused: {
    title: 'Corosync denies access to the exporter',
    explanation:
      "Corosync denies access to the exporter's user. Corosync itself may be healthy",
    command: 'corosync-exporter doctor',
    corosyncMayBeHealthy: true,
  },
  frozen: {
    title: 'Corosync is not responding',
    explanation:
      'a request to Corosync timed out. It may be frozen, get no CPU time, or have a full send queue',
    command: 'corosync-exporter doctor',
    corosyncMayBeHealthy: false,
  },
  isolated: {
    title: 'Cannot access the shared memory of Corosync',
    explanation:
      "the exporter cannot access Corosync's shared memory. Corosync itself may be healthy",
    command: 'corosync-exporter doctor   # in a container, use --ipc=host',
    corosyncMayBeHealthy: true,
  },
  full: {
    title: 'No shared memory is left to connect to Corosync',
    explanation:
      'no shared memory is left for the exporter. Corosync itself may be healthy',
    command: 'df -h /dev/shm',
    corosyncMayBeHealthy: true,
  },
};
