import { VotequorumFlag } from '../../../src/index.ts';
import { keepsQuorumWithoutNode } from '../../corosync/votequorum.ts';
import type { CorosyncState } from '../state.ts';
import type { GuestOnNode, ProxmoxState } from './state.ts';

/**
 * The inputs of the failover prediction that come from Corosync and the other exporters. For
 * each node, they say whether quorum survives its failure, and which of its guests its
 * exporter reports as unable to fail over.
 */
export interface QuorumAndPeerReportsByNode {
  /**
   * Maps each node name to whether the other nodes would keep quorum if that node failed, or
   * to undefined if that is unknown.
   */
  readonly keepsQuorumWithout: ReadonlyMap<string, boolean | undefined>;
  /**
   * Maps each node name to the IDs of its guests that cannot fail over, according to the
   * exporter on that node. The value is undefined if that exporter has not reported.
   */
  readonly reportedNotReady: ReadonlyMap<string, readonly string[] | undefined>;
  /** The guest that runs the quorum server (corosync-qnetd), if one is known to. */
  readonly qdeviceServer?: GuestOnNode | undefined;
}

/**
 * Collects two inputs of the failover prediction for each node: whether the cluster would
 * keep quorum without it, and which guests its exporter reports as unable to fail over.
 */
export function collectQuorumAndPeerReports(
  cluster: CorosyncState,
  state: ProxmoxState,
): QuorumAndPeerReportsByNode {
  const { localId, peerReports } = cluster;
  const qdeviceServer =
    state.guestsByMacAddress?.get(cluster.qnetdLocation?.macAddress ?? '') ??
    state.qdeviceServer;
  return {
    qdeviceServer,
    keepsQuorumWithout: new Map(
      state.nodes.map(({ id, name }) => {
        const hostsQdevice = qdeviceServer?.node === name;
        const votes = hostsQdevice ? removeQdeviceVotes(cluster) : cluster;
        return [name, keepsQuorumWithoutNode(votes, id)];
      }),
    ),
    // The local replication results are already among the restrictions of each guest.
    reportedNotReady: new Map(
      state.nodes.map(({ id, name }) => [
        name,
        id === localId ? [] : peerReports[id]?.blockedResources,
      ]),
    ),
  };
}

/**
 * Returns the Corosync state without the quorum device's votes, as it would be if the quorum
 * server failed together with the node that hosts it.
 */
function removeQdeviceVotes(cluster: CorosyncState): CorosyncState {
  const { votes, totalVotesAtPeer } = cluster;
  const castsVote = VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
  if (votes === undefined || (votes.flags & castsVote) === 0) return cluster;
  const { qdeviceVotes, totalVotes, flags } = votes;
  return {
    ...cluster,
    votes: {
      ...votes,
      flags: flags & ~castsVote,
      totalVotes: totalVotes - qdeviceVotes,
    },
    totalVotesAtPeer: totalVotesAtPeer && totalVotesAtPeer - qdeviceVotes,
  };
}
