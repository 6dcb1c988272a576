import type { ComponentReading } from '../../model/component.ts';
import type { CorosyncState } from '../state.ts';

/** A Corosync snapshot, extended with the state of DRBD on the local node. */
export interface CorosyncStateWithDrbd extends CorosyncState {
  readonly drbd: ComponentReading<DrbdState>;
  /** Set if DRBD is configured on the local node, but the running kernel cannot run it. */
  readonly drbdModuleFault?: MissingOrOldKernelModule | undefined;
}

/**
 * The details of a fault in which the running kernel's DRBD module is missing, or too old for
 * the configured resources.
 */
export interface MissingOrOldKernelModule {
  /**
   * `missing`: the running kernel has no DRBD module. `tooOld`: DRBD 8.4 is loaded, but the
   * configuration needs DRBD 9.
   */
  readonly kind: 'missing' | 'tooOld';
  /** The release of the running kernel, as `uname -r` prints it. */
  readonly kernel: string;
  /** The path of a file that configures a DRBD resource. */
  readonly configFile: string;
}

/**
 * The status of all DRBD resources, as the local node sees them. Nodes are identified by
 * their Corosync names where those are known.
 */
export interface DrbdState {
  /** The name of the local node, as it appears in the `node` field of its replicas. */
  readonly localNode: string;
  /** The resources that are up on the local node. */
  readonly resources: readonly DrbdResource[];
}

/** A DRBD resource: a set of volumes that are replicated and promoted together. */
export interface DrbdResource {
  readonly name: string;
  /** The local node has the role Primary, so it may write to the resource. */
  readonly isPrimary: boolean;
  readonly ioBlocker?: BlockedIoReason | undefined;
  /** The replicas of all volumes, the local ones first. */
  readonly replicas: readonly VolumeReplica[];
  /**
   * The nodes that the resource needs for DRBD's own quorum, and the voters that are already
   * disconnected. Undefined if that quorum is not enabled for the resource.
   */
  readonly quorum?: DrbdQuorumRequirement | undefined;
}

/**
 * Why the local node cannot do I/O on a resource, or could not after a promotion:
 *
 * - `noQuorum`: the node has lost DRBD quorum.
 * - `forcedIoFailures`: it was demoted by force, and the device is still open.
 * - `noData`: it is primary, but reaches no UpToDate replica of some volume.
 * - `suspended`: it is primary, and I/O is suspended for another reason.
 */
export type BlockedIoReason = 'noQuorum' | 'forcedIoFailures' | 'noData' | 'suspended';

/**
 * The nodes that a resource needs for DRBD's own quorum, and the voters that are already
 * disconnected. This quorum is separate from Corosync's.
 */
export interface DrbdQuorumRequirement {
  /** The nodes whose failure would cost the resource its quorum. */
  readonly requiredNodes: readonly string[];
  /** The nodes that have a vote, but are not connected to the local node. */
  readonly disconnectedVoters: readonly string[];
}

/** The data of one volume on one node. An intentionally diskless client has no replica. */
export interface VolumeReplica {
  readonly volume: number;
  readonly node: string;
  /**
   * Whether the replica has all current data of the volume. Undefined if the local node
   * cannot know.
   */
  readonly isUpToDate: boolean | undefined;
  /** DRBD's disk state, such as UpToDate, Outdated, Inconsistent or Diskless. */
  readonly diskState: string;
  /**
   * The connection from the local node. In `standAlone`, DRBD no longer tries to connect,
   * because the operator has disconnected the nodes or DRBD has detected a split brain.
   */
  readonly connection: 'local' | 'connected' | 'disconnected' | 'standAlone';
  /** Set while the replica is the target of a resync that involves the local node. */
  readonly resync?: ResyncProgress | undefined;
  /**
   * The amount of data, in KiB, in which this peer's replica differs from the local one
   * although both are UpToDate, as found by an online verification.
   */
  readonly mismatchKiB?: number | undefined;
  /** The peer's name in the configuration of DRBD 9. DRBD 8.4 has none. */
  readonly peerName?: string | undefined;
  /** Since when the disk state has not been UpToDate, as Unix time in milliseconds. */
  readonly staleSinceMs?: number | undefined;
}

/** The progress of a resynchronization, in which DRBD brings a replica up to date. */
export interface ResyncProgress {
  /** The part of the whole volume that is in sync, from 0 to 100. */
  readonly percentInSync: number;
  /** The resync is suspended, by the operator or until another resync has finished. */
  readonly isPaused: boolean;
  /**
   * The local node if the operator has paused the resync there, or the peer if only that holds
   * it back. DRBD does not tell the peer's reason, which can also be another resync.
   */
  readonly pausedOn: string | undefined;
  /** The resync is not suspended, but has made no progress for a long time. */
  readonly isStalled: boolean;
}
