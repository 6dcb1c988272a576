import type { ServiceEvent } from '../../model/service.ts';
import type { Reading } from '../corosync/daemon.ts';
import type { CorosyncState } from '../corosync/state.ts';

export interface ProxmoxCluster extends CorosyncState {
  readonly proxmox: Reading<ProxmoxState>;
  /**
   * What Proxmox's HA manager last said, without its guests: nobody knows what became
   * of them. A node that loses quorum keeps its watchdog.
   */
  readonly lastProxmox?: ProxmoxState | undefined;
}

/** Proxmox VE's HA manager right now, as plain data. */
export interface ProxmoxState {
  /** When the HA manager wrote its status, in milliseconds since 1970. */
  readonly time: number;
  /**
   * The node whose HA manager decides for all; empty until the first guest is managed.
   */
  readonly master: string;
  /** It has written its status lately. It rests while there are no guests. */
  readonly alive: boolean;
  /** Somebody has switched HA off for a while. */
  readonly disarmed: boolean;
  /** Since then, also the HA manager has let go of its watchdog. */
  readonly unguarded?: boolean;
  readonly nodes: readonly ProxmoxNode[];
  /** Empty without quorum: nobody knows what became of them. */
  readonly guests: readonly Guest[];
  /** Guests that it shall run, and has not taken over yet. */
  readonly queued?: readonly string[];
  /** How many others run on each node, by its name. */
  readonly outside?: Readonly<Record<string, number>>;
  readonly rules: readonly Rule[];
  /** The guest that is the server of the quorum device, and the node where it is. */
  readonly device?: { readonly guest: string; readonly node: string } | undefined;
  /** What this machine calls itself. */
  readonly hostname?: string | undefined;
  /** What has changed since the last time. The HA manager remembers nothing. */
  readonly events: readonly ServiceEvent[];
}

export interface ProxmoxNode {
  readonly name: string;
  readonly id: number;
  /** It is a member of the cluster. */
  readonly online: boolean;
  /**
   * In the words of the HA manager: online, maintenance, unknown, fence or gone. Or what
   * somebody has told the node to do: shutdown or restart.
   */
  readonly state: string;
  /** Its local resource manager, which starts the guests, works. */
  readonly lrm: boolean;
  /**
   * Guests that go down with it if it loses quorum, because its watchdog resets it;
   * undefined if none is armed.
   */
  readonly atStake?: number | undefined;
}

export interface Guest {
  /** Such as `vm:100`. */
  readonly id: string;
  readonly node: string;
  /** Where it is being moved to. */
  readonly target?: string | undefined;
  /**
   * In the words of the HA manager, such as started, fence, recovery, freeze or error.
   */
  readonly state: string;
  /** What somebody has asked for: started, stopped or disabled. */
  readonly wanted: string;
  readonly running: boolean;
  /** Why it does not run, in the words of its node, such as io-error; or `deleted`. */
  readonly condition?: string | undefined;
  /** Where it last ran; undefined if that was before the exporter started. */
  readonly ranOn?: string | undefined;
  /** Where it was before the maintenance of that node. */
  readonly home?: string | undefined;
  /** Nodes on which it has failed to start. */
  readonly failed: readonly string[];
  /** How many other nodes the HA manager tries after that. */
  readonly relocations: number;
  readonly ties: readonly Tie[];
  /** What works on it, or did, such as a backup. */
  readonly lock?: string | undefined;
  /** The resources of DRBD that have its disks. */
  readonly data?: readonly string[];
}

/**
 * Half a sentence that can follow "because", and what to type. Without a command,
 * another problem has it. `wanted`: somebody has decided that. `unknown`: nobody here
 * can tell.
 */
export type Reason = readonly [
  why: string,
  command?: string | undefined,
  kind?: 'wanted' | 'unknown',
];

/**
 * Something that the HA manager does not look at: it moves the guest, and cannot start
 * it there.
 */
export interface Tie {
  readonly reason: Reason;
  /** Where it does not matter. */
  readonly nodes: readonly string[];
  /** It matters on every node, also where the guest is. */
  readonly everywhere?: boolean;
  /** The only nodes where it matters, if these are known instead. */
  readonly not?: readonly string[];
  /** Replicas are enough. Only the node of the guest knows whether they work. */
  readonly replicated?: boolean;
  /** The HA manager can move the guest on to another node. */
  readonly movable?: boolean;
}

export interface Rule {
  /** Such as "rule r1", or "group g1". */
  readonly name: string;
  readonly guests: readonly string[];
  /** On these nodes, with a priority, or together, or apart from each other. */
  readonly kind: 'nodes' | 'together' | 'apart';
  readonly nodes: Readonly<Record<string, number>>;
  /** Never on other nodes. */
  readonly strict: boolean;
}
