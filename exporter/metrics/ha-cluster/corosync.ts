import { VotequorumFlag, type VotequorumInfo } from '../../../src/index.ts';
import type { CorosyncState } from '../../collectors/state.ts';
import { findLocalNode, getConfigIfUpToDate } from '../../corosync/config.ts';
import { hasVotequorumFlag } from '../../corosync/votequorum.ts';
import { type AddSeries, collectSeries, type Subsystem } from './subsystem.ts';

/** The metrics `ha_cluster_corosync_*`. */
export const corosyncSubsystem: Subsystem = {
  name: 'corosync',
  collector: 'corosync',
  metrics: {
    quorate: { help: '1 if the local partition has quorum, else 0.' },
    quorum_votes: { help: 'A vote count of votequorum.', labelNames: ['type'] },
    member_votes: {
      help: 'Votes of a member or of the quorum device.',
      labelNames: ['node_id', 'node', 'local'],
    },
    rings: {
      help: '1 if the local ring or link works, else 0.',
      labelNames: ['ring_id', 'node_id', 'number', 'address'],
    },
    ring_errors: { help: 'Number of local rings or links that do not work.' },
  },
  isExpected: () => true,
  read(state) {
    const { quorum, votes } = state;
    if (!quorum || !votes) return undefined;
    return collectSeries((add) => {
      add('quorate', {}, quorum.quorate);
      add('quorum_votes', { type: 'expected_votes' }, votes.nodeExpectedVotes);
      add('quorum_votes', { type: 'highest_expected' }, votes.highestExpected);
      add('quorum_votes', { type: 'total_votes' }, votes.totalVotes);
      add('quorum_votes', { type: 'quorum' }, votes.quorum);
      addMemberVotes(state, votes, add);
      addRings(state, add);
    });
  },
};

function addMemberVotes(
  state: CorosyncState,
  votes: VotequorumInfo,
  add: AddSeries,
): void {
  for (const node of getConfigIfUpToDate(state)?.nodes ?? []) {
    if (!state.members?.includes(node.id)) continue;
    const isLocal = node.id === votes.nodeid;
    const labels = { node_id: node.id, node: node.name, local: `${isLocal}` };
    add('member_votes', labels, isLocal ? votes.nodeVotes : node.votes);
  }
  if (!hasVotequorumFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_REGISTERED))
    return;
  const isVoting = hasVotequorumFlag(
    votes,
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE,
  );
  const labels = { node_id: 0, node: votes.qdeviceName, local: 'false' };
  add('member_votes', labels, isVoting ? votes.qdeviceVotes : 0);
}

function addRings(state: CorosyncState, add: AddSeries): void {
  const { members, ringSequence, faultyRings } = state;
  const node = getConfigIfUpToDate(state) && findLocalNode(state);
  if (!node?.links.length || !members || ringSequence === undefined) return;
  const representative = state.representative ?? Math.min(...members);
  // These are the notations of corosync-quorumtool 2 and 3.
  const ringId = faultyRings
    ? `${representative}/${ringSequence}`
    : `${representative.toString(16)}.${ringSequence.toString(16)}`;
  const results = node.links.map(({ number }) => isRingWorking(state, number));
  for (const [i, { number, address }] of node.links.entries())
    add('rings', { ring_id: ringId, node_id: node.id, number, address }, results[i]);
  if (!results.includes(undefined))
    add('ring_errors', {}, results.filter((isWorking) => !isWorking).length);
}

/** Whether a ring of Corosync 2, or a link of Corosync 3, works. Undefined if unknown. */
function isRingWorking(
  { faultyRings, configuration, links = [], members = [] }: CorosyncState,
  number: number,
): boolean | undefined {
  if (faultyRings?.length) return faultyRings[number] === false;
  // With UDP, there is one ring, and other members are the only evidence.
  if (configuration?.transport !== 'knet')
    return (number === 0 && members.length > 1) || undefined;
  const ring = links.filter((link) => link.number === number);
  if (ring.length === 0) return undefined;
  // An absent node is no fault of the link, as long as the link reaches another node.
  return (
    ring.some(({ connected }) => connected) &&
    ring.every(({ connected, node }) => connected || !members.includes(node.id))
  );
}
