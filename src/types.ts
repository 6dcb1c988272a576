/**
 * How many callbacks a dispatch runs, and whether it waits for them:
 * cs_dispatch_flags_t.
 */
export const DispatchMode = {
  /** Wait for a callback and run it. */
  CS_DISPATCH_ONE: 1,
  /** Run all callbacks that are due. Never waits. */
  CS_DISPATCH_ALL: 2,
  /** Run callbacks as they arrive, until the connection ends. */
  CS_DISPATCH_BLOCKING: 3,
  /** Run one callback. Never waits: CS_ERR_TRY_AGAIN if none is due. */
  CS_DISPATCH_ONE_NONBLOCKING: 4,
} as const;

/** What quorum_trackstart(3) reports. Combine them with `|`. */
export const TrackFlags = {
  CS_TRACK_CURRENT: 1,
  CS_TRACK_CHANGES: 2,
  CS_TRACK_CHANGES_ONLY: 4,
} as const;

/**
 * Names a membership. Compare both parts: the halves of a split cluster often have the
 * same `seq`.
 */
export interface RingId {
  /** The representative; undefined in events of model 0. */
  readonly nodeid: number | undefined;
  readonly seq: bigint;
}

/** The options of a dispatch that waits. */
export interface WaitOptions {
  /** Ends the wait, which then throws the signal's `reason`. The connection stays usable. */
  readonly signal?: AbortSignal | undefined;
}

/** The result of a dispatch. */
export interface Dispatched<Event> {
  /** A cs_error_t. */
  readonly code: number;
  /** What the callbacks reported, in their order. */
  readonly events: readonly Event[];
}

export type QuorumEvent =
  | {
      readonly kind: 'quorum';
      readonly quorate: boolean;
      readonly ringId: RingId;
      readonly members: readonly number[];
    }
  | {
      readonly kind: 'nodelist';
      readonly ringId: RingId;
      readonly members: readonly number[];
      /** A node that restarted quickly is in both `joined` and `left`. */
      readonly joined: readonly number[];
      readonly left: readonly number[];
    };

/** Why a process joined or left a group: cpg_reason_t. */
export const CpgReason = {
  CPG_REASON_UNDEFINED: 0,
  CPG_REASON_JOIN: 1,
  CPG_REASON_LEAVE: 2,
  CPG_REASON_NODEDOWN: 3,
  CPG_REASON_NODEUP: 4,
  CPG_REASON_PROCDOWN: 5,
} as const;

/** A process in a group. */
export interface CpgAddress {
  readonly nodeid: number;
  readonly pid: number;
  /** A cpg_reason_t; CPG_REASON_UNDEFINED in lists of members. */
  readonly reason: number;
}

export type CpgEvent =
  | {
      readonly kind: 'deliver';
      readonly group: string;
      readonly nodeid: number;
      readonly pid: number;
      readonly message: Uint8Array;
    }
  | {
      readonly kind: 'confchg';
      readonly group: string;
      readonly members: readonly CpgAddress[];
      readonly left: readonly CpgAddress[];
      readonly joined: readonly CpgAddress[];
    }
  | {
      readonly kind: 'totem_confchg';
      readonly ringId: RingId;
      readonly members: readonly number[];
    };

/** cpg_iteration_type_t */
export const CpgIterationType = {
  CPG_ITERATION_NAME_ONLY: 1,
  CPG_ITERATION_ONE_GROUP: 2,
  CPG_ITERATION_ALL: 3,
} as const;
export type CpgIterationType = (typeof CpgIterationType)[keyof typeof CpgIterationType];

/** `nodeid` and `pid` are 0 with CPG_ITERATION_NAME_ONLY. */
export interface CpgIterationEntry {
  readonly group: string;
  readonly nodeid: number;
  readonly pid: number;
}

/** cmap_map_t: the configuration with the runtime state, and the statistics. */
export const CmapMap = { CMAP_MAP_ICMAP: 0, CMAP_MAP_STATS: 1 } as const;
export type CmapMap = (typeof CmapMap)[keyof typeof CmapMap];

/**
 * What cmap_track_add(3) reports. Combine them with `|`. CMAP_TRACK_PREFIX follows all
 * keys that start with a text.
 */
export const CmapTrack = {
  CMAP_TRACK_DELETE: 1,
  CMAP_TRACK_MODIFY: 2,
  CMAP_TRACK_ADD: 4,
  CMAP_TRACK_PREFIX: 8,
} as const;

/** 64-bit integers are bigint. */
export type CmapValue = number | bigint | string | Uint8Array;

export interface CmapEvent {
  readonly kind: 'cmap';
  readonly key: string;
  readonly change: 'add' | 'delete' | 'modify';
  /** The new value; undefined if the key was deleted. */
  readonly value: CmapValue | undefined;
}

/** struct votequorum_info */
export interface VotequorumInfo {
  readonly nodeid: number;
  /** A VotequorumNodeState. */
  readonly nodeState: number;
  readonly nodeVotes: number;
  readonly nodeExpectedVotes: number;
  readonly highestExpected: number;
  readonly totalVotes: number;
  readonly quorum: number;
  /** Bits of VotequorumFlag. */
  readonly flags: number;
  readonly qdeviceVotes: number;
  readonly qdeviceName: string;
}

/** VOTEQUORUM_NODESTATE_* */
export const VotequorumNodeState = {
  VOTEQUORUM_NODESTATE_MEMBER: 1,
  VOTEQUORUM_NODESTATE_DEAD: 2,
  VOTEQUORUM_NODESTATE_LEAVING: 3,
} as const;

/** VOTEQUORUM_INFO_* */
export const VotequorumFlag = {
  VOTEQUORUM_INFO_TWONODE: 1,
  VOTEQUORUM_INFO_QUORATE: 2,
  VOTEQUORUM_INFO_WAIT_FOR_ALL: 4,
  VOTEQUORUM_INFO_LAST_MAN_STANDING: 8,
  VOTEQUORUM_INFO_AUTO_TIE_BREAKER: 16,
  VOTEQUORUM_INFO_ALLOW_DOWNSCALE: 32,
  VOTEQUORUM_INFO_QDEVICE_REGISTERED: 64,
  VOTEQUORUM_INFO_QDEVICE_ALIVE: 128,
  VOTEQUORUM_INFO_QDEVICE_CAST_VOTE: 256,
  VOTEQUORUM_INFO_QDEVICE_MASTER_WINS: 512,
} as const;
