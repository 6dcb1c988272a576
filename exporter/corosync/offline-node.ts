/**
 * What the files of the local node show while its Corosync does not respond. Times are in
 * milliseconds since the epoch.
 */
export interface OfflineNode {
  /** The node ID that it last had, or that corosync.conf gives it. */
  readonly id?: number | undefined;
  /** Its name in corosync.conf, or else its host name. */
  readonly name: string;
  /** corosync.conf is known not to exist. */
  readonly lacksConfigFile?: boolean | undefined;
  /** It has a cluster key, or has recorded a membership. */
  readonly wasMember?: boolean | undefined;
  /** It has booted since the exporter last saw Corosync. */
  readonly hasRebooted?: boolean | undefined;
  /** When it left the cluster before that boot, if it did so cleanly. */
  readonly shutDownAt?: number | undefined;
  /** When the reboot lock that it held before that boot expires. */
  readonly approvedUntil?: number | undefined;
  /**
   * When a Corosync last ran in this boot that never responded to the exporter. It formed a ring
   * and exited at once, or refused clients until it was ended.
   */
  readonly ranUnobservedAt?: number | undefined;
}

/** Reads the files of the local node. `until` is a deadline on the monotonic clock. */
export type OfflineNodeReader = (until?: number) => Promise<OfflineNode>;
