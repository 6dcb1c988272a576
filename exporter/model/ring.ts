/** A Corosync ring (a membership) that the local node has entered. */
export interface JoinedRing {
  /** The sequence number of the ring ID. */
  readonly sequence: number;
  /** The node ID of the ring's representative. */
  readonly representative: number;
  readonly members: readonly number[];
  readonly quorate: boolean;
  /** When the exporter saw the ring form, in milliseconds since the epoch. */
  readonly startedAt: number;
  /** The ring had formed before the exporter connected to Corosync. */
  readonly predatesConnection?: boolean | undefined;
  /** Dispatches had failed for this long, so the ring can have formed before `startedAt`. */
  readonly heldBackMs?: number | undefined;
  /** Corosync was restarted since the previous ring. */
  readonly followsRestart?: boolean | undefined;
}

/** Receives the rings that the local node enters, oldest first. */
export interface RingJoinListener {
  enter(rings: readonly JoinedRing[]): void;
}
