// The Corosync part of /api/v1/state. Its keys are frozen: do not rename anything in the
// types of this file. A key whose value is undefined is absent from the JSON.

import type { VotequorumInfo } from '../../../src/index.ts';
import type { RunningCorosyncConfig } from '../../corosync/config.ts';
import type { ConnectionStats } from '../../corosync/connection.ts';
import type { CorosyncState } from '../../corosync/state.ts';
import type { Node } from '../../model/node.ts';
import type { TotemStats } from '../../model/totem.ts';

type Counts = Readonly<Record<string, number>>;

interface NodeV1 {
  readonly id: number;
  readonly name: string;
}

interface ConfiguredNodeV1 extends NodeV1 {
  readonly votes: number;
  readonly links: readonly { readonly number: number; readonly address: string }[];
  readonly unlisted: boolean | undefined;
}

interface ConfigurationV1 {
  readonly clusterName: string;
  readonly transport: string;
  readonly version: number;
  readonly cryptoCipher: string;
  readonly cryptoHash: string;
  readonly qdevice: boolean;
  readonly deviceHost: string | undefined;
  readonly tieBreaker: string;
  readonly expectedVotes: number;
  readonly tokenTimeout: number | undefined;
  readonly stateDir: string;
  readonly nodes: readonly ConfiguredNodeV1[];
  readonly hasNodeList: boolean;
  readonly hash: number | undefined;
  readonly reloadFailed: boolean | undefined;
  readonly waitingForAll: boolean;
}

interface ConnectionV1 {
  readonly connected: boolean;
  readonly connects: number;
  readonly dispatches: number;
  readonly dispatchErrors: Counts;
  readonly callErrors: Readonly<Record<string, Counts>>;
}

interface QuorumV1 {
  readonly quorate: boolean;
  readonly lostFor: number;
  readonly changedAt: number | undefined;
}

interface MoveV1 {
  readonly node: NodeV1;
  readonly joins: number;
  readonly leaves: number;
  readonly losses: number | undefined;
  readonly lastLoss: number | undefined;
  readonly lossAge: number | undefined;
}

interface LinkV1 {
  readonly node: NodeV1;
  readonly number: number;
  readonly connected: boolean;
  readonly latency: number | undefined;
  readonly downs: number;
}

interface GroupV1 {
  readonly name: string;
  readonly members: Counts;
  readonly pid: number | undefined;
}

/**
 * The Corosync part of the JSON that /api/v1/state returns. The peer reports (`views`) and
 * the events (`changes`) are serialized separately.
 */
export interface CorosyncStateV1 {
  readonly time: number;
  readonly simulated: boolean;
  readonly up: boolean;
  readonly syncing: boolean;
  readonly downFor: number;
  readonly problem: string | undefined;
  readonly connected: readonly string[];
  readonly services: Readonly<Record<string, ConnectionV1>>;
  readonly localId: number | undefined;
  readonly configuration: ConfigurationV1 | undefined;
  readonly configurationConfirmed: boolean;
  readonly votes: Readonly<Record<string, number | string>> | undefined;
  readonly votesOfOthers: number | undefined;
  readonly quorum: QuorumV1 | undefined;
  readonly transitions: { readonly gained: number; readonly lost: number } | undefined;
  readonly members: readonly number[] | undefined;
  readonly representative: number | undefined;
  readonly moves: readonly MoveV1[];
  readonly links: readonly LinkV1[] | undefined;
  readonly totem: Counts | undefined;
  readonly trouble:
    | { readonly tokenLosses: number; readonly retransmits: number }
    | undefined;
  readonly lastPause: number | undefined;
  readonly faultyRings: readonly boolean[] | undefined;
  readonly groups: readonly GroupV1[] | undefined;
  readonly canWrite: boolean | undefined;
  readonly unread: readonly string[] | undefined;
  readonly stats: Counts | undefined;
  readonly pauses: number;
  readonly peers: { readonly confchg: Counts; readonly deliveries: number } | undefined;
  readonly twins: readonly number[];
  readonly rebooting: NodeV1 | undefined;
  readonly since: number;
}

/**
 * Converts a Corosync snapshot to its part of the JSON of /api/v1/state. The peer reports
 * (`views`) and the events (`changes`) are serialized separately.
 */
export function serializeCorosyncStateV1(state: CorosyncState): CorosyncStateV1 {
  const { quorum, quorumTransitions, recentTotemErrors, peerGroupStats: peers } = state;
  return {
    time: state.time,
    simulated: state.simulated,
    up: state.up,
    syncing: state.syncing,
    downFor: state.downSeconds,
    problem: state.outage,
    connected: state.connected,
    services: Object.fromEntries(
      Object.entries(state.connectionStats).map(([name, stats]) => [
        name,
        serializeConnection(stats),
      ]),
    ),
    localId: state.localId,
    configuration: state.configuration && serializeConfiguration(state.configuration),
    configurationConfirmed: state.configurationConfirmed,
    votes: state.votes && serializeVotes(state.votes),
    votesOfOthers: state.totalVotesAtPeer,
    quorum: quorum && {
      quorate: quorum.quorate,
      lostFor: quorum.lostSeconds,
      changedAt: quorum.changedAt,
    },
    transitions: quorumTransitions && {
      gained: quorumTransitions.gained,
      lost: quorumTransitions.lost,
    },
    members: state.members,
    representative: state.representative,
    moves: state.membershipStats.map((stats) => ({
      node: serializeNode(stats.node),
      joins: stats.joins,
      leaves: stats.leaves,
      losses: stats.failures,
      lastLoss: stats.lastFailureAt,
      lossAge: stats.failureAgeSeconds,
    })),
    links: state.links?.map((link) => ({
      node: serializeNode(link.node),
      number: link.number,
      connected: link.connected,
      latency: link.latencySeconds,
      downs: link.downCount,
    })),
    totem: state.totem && serializeTotem(state.totem),
    trouble: recentTotemErrors && {
      tokenLosses: recentTotemErrors.tokenLosses,
      retransmits: recentTotemErrors.retransmits,
    },
    lastPause: state.lastSchedulingDelaySeconds,
    faultyRings: state.faultyRings,
    groups: state.groups?.map((group) => ({
      name: group.name,
      members: group.members,
      pid: group.pid,
    })),
    canWrite: state.isStateDirWritable,
    unread: state.pendingChanges,
    stats: state.stats,
    pauses: state.schedulingDelayCount,
    peers: peers && { confchg: peers.confchg, deliveries: peers.deliveries },
    twins: state.duplicateNodeIds,
    rebooting: state.rebootLockHolder && serializeNode(state.rebootLockHolder),
    since: state.historyStartedAt,
  };
}

const serializeNode = (node: Node): NodeV1 => ({ id: node.id, name: node.name });

const serializeConnection = (stats: ConnectionStats): ConnectionV1 => ({
  connected: stats.connected,
  connects: stats.connects,
  dispatches: stats.dispatches,
  dispatchErrors: stats.dispatchErrors,
  callErrors: stats.callErrors,
});

const serializeConfiguration = (config: RunningCorosyncConfig): ConfigurationV1 => ({
  clusterName: config.clusterName,
  transport: config.transport,
  version: config.version,
  cryptoCipher: config.cryptoCipher,
  cryptoHash: config.cryptoHash,
  qdevice: config.qdevice,
  deviceHost: config.qnetdHost,
  tieBreaker: config.autoTieBreakerNode,
  expectedVotes: config.expectedVotes,
  tokenTimeout: config.tokenTimeoutSeconds,
  stateDir: config.stateDir,
  nodes: config.nodes.map((node) => ({
    ...serializeNode(node),
    votes: node.votes,
    links: node.links.map((link) => ({ number: link.number, address: link.address })),
    unlisted: node.unlisted,
  })),
  hasNodeList: config.hasNodeList,
  hash: config.hash,
  reloadFailed: config.reloadFailed,
  waitingForAll: config.waitingForAll,
});

const serializeVotes = (
  votes: VotequorumInfo,
): Readonly<Record<string, number | string>> => ({
  nodeid: votes.nodeid,
  nodeState: votes.nodeState,
  nodeVotes: votes.nodeVotes,
  nodeExpectedVotes: votes.nodeExpectedVotes,
  highestExpected: votes.highestExpected,
  totalVotes: votes.totalVotes,
  quorum: votes.quorum,
  flags: votes.flags,
  qdeviceVotes: votes.qdeviceVotes,
  qdeviceName: votes.qdeviceName,
});

const serializeTotem = (totem: TotemStats): Counts => ({
  operational_token_lost: totem.operational_token_lost,
  mcast_retx: totem.mcast_retx,
  consensus_timeouts: totem.consensus_timeouts,
  mtt_rx_token: totem.mtt_rx_token,
  firewall_enabled_or_nic_failure: totem.firewall_enabled_or_nic_failure,
});
