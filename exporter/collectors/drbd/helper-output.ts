import type { DrbdQuorumOptions } from './quorum.ts';

/**
 * One resource in the output of `drbdsetup status --json`, with the keys that the helper
 * program drbd-status adds.
 */
export interface DrbdsetupResourceJson {
  readonly name: string;
  readonly role: string;
  readonly suspended: boolean;
  /** All I/O fails, because the node was a primary without quorum. */
  readonly 'force-io-failures'?: boolean;
  /** The resource's DRBD quorum options, or null if DRBD's own quorum is off. */
  readonly votes?: DrbdQuorumOptions | null;
  readonly devices: readonly DrbdsetupDeviceJson[];
  readonly connections: readonly DrbdsetupConnectionJson[];
}

/** One volume on the local node, in the output of drbd-status. */
export interface DrbdsetupDeviceJson {
  readonly volume: number;
  readonly 'disk-state': string;
  /** The node is intentionally diskless. */
  readonly client?: boolean;
  readonly quorum?: boolean;
  /** Since when the disk state has not been UpToDate, as Unix time in seconds. */
  readonly since?: number;
  // The I/O counters, which the helper reports only for DRBD 9.
  readonly read?: number;
  readonly written?: number;
  readonly 'al-writes'?: number;
  readonly 'bm-writes'?: number;
  readonly 'upper-pending'?: number;
  readonly 'lower-pending'?: number;
}

/** The connection of one resource to one peer, in the output of drbd-status. */
export interface DrbdsetupConnectionJson {
  readonly 'peer-node-id'?: number;
  readonly name: string;
  readonly 'connection-state': string;
  readonly 'peer-role': string;
  readonly peer_devices: readonly DrbdsetupPeerDeviceJson[];
}

/** One volume on a peer as the local node sees it, in the output of drbd-status. */
export interface DrbdsetupPeerDeviceJson {
  readonly volume: number;
  readonly 'replication-state': string;
  readonly 'peer-disk-state': string;
  /** The peer is intentionally diskless. */
  readonly 'peer-client'?: boolean;
  /** `no`, or the reasons why the resync is paused, separated by commas. */
  readonly 'resync-suspended'?: string;
  /**
   * The amount of data, in KiB, that DRBD has marked as out of sync between the local node
   * and this peer.
   */
  readonly 'out-of-sync': number;
  readonly 'percent-in-sync': number;
  /** Since when the disk state has not been UpToDate, as Unix time in seconds. */
  readonly since?: number;
  /** The seconds since `out-of-sync` last changed. */
  readonly still?: number;
  // The I/O counters, which the helper reports only for DRBD 9.
  readonly received?: number;
  readonly sent?: number;
  readonly pending?: number;
  readonly unacked?: number;
}
