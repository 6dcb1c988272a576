import type { LinkQualityPeerReport } from './link-quality.ts';
import type { Node } from './node.ts';
import type { FailoverBlocker } from './service.ts';

/** The CPG group in which the exporters send each other their peer reports. */
export const PEER_REPORT_CPG_GROUP = 'corosync-exporter';

/** The CPG group in which the exporters request and grant the reboot lock. */
export const REBOOT_LOCK_CPG_GROUP = 'corosync-exporter-questions';

/** What an exporter sends to the exporters on the other nodes about its own node. */
export interface NodeReportSharedWithPeers {
  readonly quorate: boolean;
  /** The boot ID of the node. */
  readonly boot?: string | undefined;
  /** How often the node's wall clock has been stepped. */
  readonly clockSteps?: number | undefined;
  /**
   * How many seconds the clocks of other nodes are at least ahead of this node's, by node ID.
   * Undefined if none is.
   */
  readonly clockLeads?: Readonly<Record<number, number>> | undefined;
  /**
   * The numbers of the links that are down, by the ID of the node at the other end.
   * Undefined if that is unknown.
   */
  readonly downLinks?: Readonly<Record<number, readonly number[]>> | undefined;
  /** The latency, loss and MTU of the node's links. */
  readonly linkQuality?: LinkQualityPeerReport | undefined;
  /**
   * The IDs of the resources that run on the node and could not fail over if it failed now.
   * Undefined if that is unknown.
   */
  readonly blockedResources?: readonly string[] | undefined;
  /** Why the resources in `blockedResources` could not fail over. */
  readonly failoverBlockers?: readonly FailoverBlocker[] | undefined;
  /** The uptime of the node, in seconds, when its exporter joined the CPG group. */
  readonly uptimeAtJoinSeconds?: number | undefined;
  /**
   * False if Corosync cannot write to its state directory. It then exits at the next
   * membership change.
   */
  readonly isStateDirWritable?: boolean | undefined;
  /** A hash of the running configuration, equal on nodes with the same corosync.conf. */
  readonly configHash?: number | undefined;
  /** A hash of the known keys only, which a node can compute without corosync.conf. */
  readonly knownKeysHash?: number | undefined;
  /** The running `config_version`, or 0 without one. */
  readonly configVersion?: number | undefined;
  /**
   * Pending changes on the node: corosync.conf keys that differ from the running
   * configuration, `certificates` if the qdevice certificates changed, and `drbd` if the
   * kernel of the next boot lacks the module.
   */
  readonly pendingChanges?: readonly string[] | undefined;
}

/** What a CPG message of an exporter can carry. */
export const PEER_MESSAGE_KINDS = ['report', 'history', 'prediction', 'lock'] as const;

/** One of `PEER_MESSAGE_KINDS`. */
export type PeerMessageKind = (typeof PEER_MESSAGE_KINDS)[number];

/** What an exporter has sent of one kind of message since it started. */
export interface PeerTraffic {
  readonly messages: number;
  readonly bytes: number;
  /** How often a message was due, but had to wait for the budget or for a calm network. */
  readonly deferrals: number;
}

/** All that an exporter has sent on Corosync's network since it started. */
export type PeerTrafficByKind = Readonly<Record<PeerMessageKind, PeerTraffic>>;

/** Counts of the events in the exporters' own CPG group. */
export interface ExporterCpgGroupStats {
  /** Exporters that joined or left the group, by `cpg_reason_t`. */
  readonly confchg: Readonly<Record<number, number>>;
  /** Messages delivered in the group. */
  readonly deliveries: number;
}

/** The part of a snapshot that says which node holds the reboot lock. */
export interface RebootLockState {
  /** The node that was granted the reboot lock and has not rebooted yet. */
  readonly rebootLockHolder?: Node | undefined;
  /** When its lock expires, in milliseconds since the Unix epoch. */
  readonly rebootLockExpiresAt?: number | undefined;
}

/** The part of a snapshot that comes from the exporters on the other nodes. */
export interface PeerExportersState extends RebootLockState {
  /** Counts for the exporters' own CPG group. Undefined with `--cpg.join=false`. */
  readonly peerGroupStats?: ExporterCpgGroupStats | undefined;
  /** What this exporter has sent. Undefined with `--cpg.join=false`. */
  readonly peerTraffic?: PeerTrafficByKind | undefined;
  /**
   * For how many seconds the history of an exporter that has joined has been outstanding.
   * Infinity if this exporter has had no history at all, and undefined if none is expected.
   */
  readonly peerHistoryWaitSeconds?: number | undefined;
  /**
   * The report of each exporter in this partition, including the local one, by node ID.
   * During a membership change, these are the last reports from before it.
   */
  readonly peerReports: Readonly<Record<number, NodeReportSharedWithPeers>>;
}

/** A node ID that two machines have used. */
export interface DuplicateNode {
  readonly id: number;
  /** The first machine was heard again, so the second one has not replaced it. */
  readonly isConfirmed: boolean;
}

/** The part of a snapshot that lists node identities used by two machines. */
export interface DuplicateNodeIdState {
  /** The node IDs that two different machines have used within the last hour. */
  readonly duplicateNodes: readonly DuplicateNode[];
}

/** 1 if two nodes run with equal settings, -1 if they do not, and 0 if that is unknown. */
export type ConfigAgreement = 1 | 0 | -1;

/** Compares the hashes that both nodes send. A node can have either without the other. */
export function compareConfigHashes(
  a?: NodeReportSharedWithPeers,
  b?: NodeReportSharedWithPeers,
): ConfigAgreement {
  const all = compareHashes(a?.configHash, b?.configHash);
  const known = compareHashes(a?.knownKeysHash, b?.knownKeysHash);
  return all < 0 || known === 0 ? all : known;
}

function compareHashes(a: number | undefined, b: number | undefined): ConfigAgreement {
  if (a === undefined || b === undefined) return 0;
  return a === b ? 1 : -1;
}
