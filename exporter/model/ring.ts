/** A Corosync ring (a membership) that the local node has entered. */
export interface RingEntry {
  /** The sequence number of the ring ID. */
  readonly ring: number;
  /** The node ID of the ring's representative. */
  readonly former: number;
  readonly members: readonly number[];
  readonly quorate: boolean;
  /** When the exporter saw the ring form, in milliseconds since the epoch. */
  readonly from: number;
  /** The ring had formed before the exporter connected to Corosync. */
  readonly late?: boolean | undefined;
  /** Corosync was restarted since the previous ring. */
  readonly restarted?: boolean | undefined;
}

/** Receives the rings that the local node enters, oldest first. */
export interface RingListener {
  enter(rings: readonly RingEntry[]): void;
}
