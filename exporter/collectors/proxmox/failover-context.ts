import { VotequorumFlag } from '../../../src/index.ts';
import type { CorosyncState } from '../corosync/state.ts';
import { hasQuorumWithout, type VotequorumState } from '../corosync/votequorum.ts';
import type { ProxmoxState } from './state.ts';

/** What Corosync and the other exporters say about a node, by Corosync's id. */
export type Outlook = (nodeid: number) => {
  /** The others would have quorum without it. */
  readonly quorate: boolean | undefined;
  /**
   * Guests that would not run again, as the node itself says; undefined if nobody there
   * says something.
   */
  readonly lost?: readonly string[] | undefined;
};

export function outlookIn(cluster: CorosyncState, state: ProxmoxState): Outlook {
  const { localId, views } = cluster;
  return (id) => {
    const name = state.nodes.find((node) => node.id === id)?.name;
    const hasServer = state.device !== undefined && state.device.node === name;
    return {
      quorate: hasQuorumWithout(hasServer ? withoutDevice(cluster) : cluster, id),
      lost: id === localId ? [] : views[id]?.notReady,
    };
  };
}

/** The votes that are left if the server of the quorum device fails, too. */
function withoutDevice(cluster: CorosyncState): VotequorumState {
  const { votes, votesOfOthers } = cluster;
  const flag = VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
  if (votes === undefined || (votes.flags & flag) === 0) return cluster;
  const { qdeviceVotes, totalVotes, flags } = votes;
  return {
    ...cluster,
    votes: { ...votes, flags: flags & ~flag, totalVotes: totalVotes - qdeviceVotes },
    votesOfOthers: votesOfOthers && votesOfOthers - qdeviceVotes,
  };
}
