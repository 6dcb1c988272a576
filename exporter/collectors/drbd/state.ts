import type { Reading } from '../corosync/daemon.ts';
import type { CorosyncState } from '../corosync/state.ts';

export interface DrbdCluster extends CorosyncState {
  readonly drbd: Reading<DrbdState>;
}

/** DRBD as this node sees it, as plain data. Nodes have Corosync's names. */
export interface DrbdState {
  /** Those that are stopped on this node are missing. */
  readonly resources: readonly DrbdResource[];
  /** drbd-status is older than this exporter, and does not tell all. */
  readonly isOld?: boolean;
}

/** Volumes that DRBD replicates and promotes together. */
export interface DrbdResource {
  readonly name: string;
  /** This node may write to it. */
  readonly primary: boolean;
  /** Why this node cannot use it, or could not as a primary. Can follow "because". */
  readonly blocked?: string | undefined;
  readonly copies: readonly Replica[];
  /** If DRBD itself decides who may write. */
  readonly quorum?: DrbdQuorum | undefined;
}

export interface DrbdQuorum {
  /** Nodes without which nobody may write. */
  readonly needed: readonly string[];
  /** Those that have a vote, and no connection to this node. */
  readonly lost: readonly string[];
}

/** A volume on one node. Nodes that use the disks of others on purpose have no copy. */
export interface Replica {
  readonly volume: number;
  readonly node: string;
  /** It has all data; undefined if this node cannot know that. */
  readonly complete: boolean | undefined;
  /** In the words of DRBD, such as UpToDate, Outdated, Inconsistent or Diskless. */
  readonly disk: string;
  /**
   * `refused`: DRBD does not try to connect any more. Somebody has disconnected the
   * nodes, or both have written without each other.
   */
  readonly connection: 'local' | 'connected' | 'lost' | 'refused';
  /** Percentage of the volume that is there, while the rest is being copied. */
  readonly synced?: number | undefined;
  /** Somebody has paused that, and on which node. */
  readonly paused?: boolean | undefined;
  readonly pausedOn?: string | undefined;
  /** It does not go on, and nobody has paused it. */
  readonly stuck?: boolean | undefined;
  /** KiB that are not the same as on this node, although DRBD calls both up to date. */
  readonly differing?: number | undefined;
  /** What DRBD 9 calls the node. */
  readonly host?: string | undefined;
  /** When it was last up to date, in milliseconds since 1970. */
  readonly since?: number | undefined;
}
