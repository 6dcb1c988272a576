// The Corosync part of /api/v1/state. Its keys are frozen: do not rename any key in this
// file. A key whose value is undefined is absent from the JSON.

import type { VotequorumInfo } from '../../../src/index.ts';
import type { RunningCorosyncConfig } from '../../corosync/config.ts';
import type { ConnectionStats } from '../../corosync/connection.ts';
import type { CorosyncState } from '../../corosync/state.ts';
import type { Node } from '../../model/node.ts';
import type { TotemStats } from '../../model/totem.ts';

/**
 * Converts a Corosync snapshot to its part of the JSON of /api/v1/state. The peer reports
 * (`views`) and the events (`changes`) are serialized separately.
 */
export function serializeCorosyncStateV1(state: CorosyncState): object {
  const { quorum, quorumTransitions, recentTotemErrors, peerGroupStats: peers } = state;
  return {
    time: state.time,
    simulated: state.simulated,
    up: state.up,
    syncing: state.syncing,
    downFor: state.downSeconds,
    problem: state.outage === 'notReady' ? 'stopped' : state.outage,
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

const serializeNode = (node: Node): object => ({ id: node.id, name: node.name });

const serializeConnection = (stats: ConnectionStats): object => ({
  connected: stats.connected,
  connects: stats.connects,
  dispatches: stats.dispatches,
  dispatchErrors: stats.dispatchErrors,
  callErrors: stats.callErrors,
});

const serializeConfiguration = (config: RunningCorosyncConfig): object => ({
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

const serializeVotes = (votes: VotequorumInfo): object => ({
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

const serializeTotem = (totem: TotemStats): object => ({
  operational_token_lost: totem.operational_token_lost,
  mcast_retx: totem.mcast_retx,
  consensus_timeouts: totem.consensus_timeouts,
  mtt_rx_token: totem.mtt_rx_token,
  firewall_enabled_or_nic_failure: totem.firewall_enabled_or_nic_failure,
});
