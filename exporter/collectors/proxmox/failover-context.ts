import { VotequorumFlag } from '../../../src/index.ts';
import type { CorosyncState } from '../corosync/state.ts';
import { hasQuorumWithout } from '../corosync/votequorum.ts';
import type { ProxmoxState } from './state.ts';

/** What the failover prediction needs from Corosync and the peers, by node name. */
export interface FailoverContext {
  /** Whether the other nodes would be quorate without a node. Undefined if that is unknown. */
  readonly keepsQuorumWithout: ReadonlyMap<string, boolean | undefined>;
  /**
   * The guests that cannot fail over according to the exporter on their own node. Undefined
   * if that exporter has not reported.
   */
  readonly reportedNotReady: ReadonlyMap<string, readonly string[] | undefined>;
}

/** Collects the quorum margins and peer reports that the failover prediction depends on. */
export function createFailoverContext(
  cluster: CorosyncState,
  state: ProxmoxState,
): FailoverContext {
  const { localId, peerReports } = cluster;
  return {
    keepsQuorumWithout: new Map(
      state.nodes.map(({ id, name }) => {
        const hostsQdevice = state.qdeviceServer?.node === name;
        const votes = hostsQdevice ? removeQdeviceVotes(cluster) : cluster;
        return [name, hasQuorumWithout(votes, id)];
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

/** Returns the votes that remain if the quorum server fails together with its node. */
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
