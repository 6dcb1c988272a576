import { VotequorumFlag, type VotequorumInfo } from '../../src/index.ts';
import type { PeerExportersState } from '../model/peers.ts';
import { type ConfiguredNode, listConfiguredNodes } from './config.ts';
import type { LocalCorosyncSnapshot } from './state.ts';

const {
  VOTEQUORUM_INFO_QUORATE: QUORATE,
  VOTEQUORUM_INFO_TWONODE: TWO_NODE,
  VOTEQUORUM_INFO_WAIT_FOR_ALL: WAIT_FOR_ALL,
  VOTEQUORUM_INFO_AUTO_TIE_BREAKER: AUTO_TIE_BREAKER,
  VOTEQUORUM_INFO_QDEVICE_CAST_VOTE: QDEVICE_CAST_VOTE,
  VOTEQUORUM_INFO_QDEVICE_MASTER_WINS: QDEVICE_MASTER_WINS,
  VOTEQUORUM_INFO_LAST_MAN_STANDING: LAST_MAN_STANDING,
  VOTEQUORUM_INFO_ALLOW_DOWNSCALE: ALLOW_DOWNSCALE,
} = VotequorumFlag;

/** The largest sum of votes that is searched for. The search needs one bit for each vote. */
const MAX_SEARCHED_VOTES = 100_000;

/** The part of a snapshot from which the votes without a node are counted. */
export type VoteCountState = Pick<
  LocalCorosyncSnapshot,
  'configuration' | 'members' | 'votes' | 'totalVotesAtPeer' | 'qnetdLocation'
>;

/** Whether votequorum reports a bit of `VotequorumFlag` as set. */
export const hasVotequorumFlag = ({ flags }: VotequorumInfo, flag: number): boolean =>
  (flags & flag) !== 0;

/** Whether the other nodes would keep quorum if a node failed now. Undefined if unknown. */
export function keepsQuorumWithoutNode(
  state: VoteCountState,
  nodeId: number,
): boolean | undefined {
  const { votes, members, configuration } = state;
  if (votes === undefined || members === undefined) return undefined;
  const isQuorate = hasVotequorumFlag(votes, QUORATE);
  if (!isQuorate || !members.includes(nodeId)) return isQuorate;
  const remaining = countVotesWithoutNode(state, nodeId);
  if (remaining === undefined) return undefined;
  // A failure never changes the votes that quorum needs: last_man_standing lowers them
  // only later, and allow_downscale only after a clean shutdown.
  if (remaining >= votes.quorum) return true;
  // Votequorum does not report which node the quorum device prefers. Without its server, it prefers none.
  if (
    hasVotequorumFlag(votes, QDEVICE_MASTER_WINS) &&
    !isQnetdHostedOnNode(state, nodeId)
  )
    return undefined;
  const isHalf = remaining === Math.floor(votes.nodeExpectedVotes / 2);
  if (!isHalf || !hasVotequorumFlag(votes, AUTO_TIE_BREAKER)) return false;
  if (configuration?.autoTieBreakerNode === undefined) return undefined;
  const preferredId = findTieBreakerNode(configuration.autoTieBreakerNode, members);
  // The operator can accept an unknown result, so the probable tie breaker is refused.
  if (preferredId === undefined || preferredId === nodeId) return false;
  return configuration.isTieBreakerUnconfirmed ? undefined : true;
}

/** Counts the votes that would remain if a member failed. Undefined if that is unknown. */
export function countVotesWithoutNode(
  state: VoteCountState,
  nodeId: number,
): number | undefined {
  const total = countVotesSeenBySurvivors(state, nodeId);
  if (total === undefined || state.votes === undefined) return undefined;
  const lostDeviceVotes = isQnetdHostedOnNode(state, nodeId)
    ? countDeviceVotes(state.votes)
    : 0;
  return total - getNodeVotes(state, nodeId) - lostDeviceVotes;
}

/**
 * Counts the votes that the partition has beyond quorum. Undefined if the failure of some
 * member would lose quorum, or if that is unknown.
 */
export function countSpareVotes(
  state: LocalCorosyncSnapshot & Pick<PeerExportersState, 'peerReports'>,
): number | undefined {
  const { votes, members, peerReports, totalVotesAtPeer = Infinity } = state;
  // Where Corosync cannot write, it exits at the next failure of another node.
  const canAllWrite =
    !state.failingDispatches?.includes('cpg') &&
    Object.values(peerReports).every(
      ({ isStateDirWritable }) => isStateDirWritable !== false,
    );
  return canAllWrite &&
    votes &&
    members?.every((id) => keepsQuorumWithoutNode(state, id))
    ? Math.min(votes.totalVotes, totalVotesAtPeer) - votes.quorum
    : undefined;
}

/** Counts the votes that quorum needs with these expected votes. */
export const countMajority = (expectedVotes: number): number =>
  Math.floor(expectedVotes / 2) + 1;

/**
 * Counts the votes with which the nodes outside this partition can have a quorum of their own.
 * Infinity if no number of votes is known to be enough.
 */
export function countVotesNeededElsewhere(
  state: Pick<LocalCorosyncSnapshot, 'configuration' | 'votes'>,
): number {
  const { votes, configuration } = state;
  if (votes === undefined) return Infinity;
  // Any partition of one or two nodes then needs one vote, whatever this partition needs.
  if (hasVotequorumFlag(votes, TWO_NODE)) return 1;
  if (!lowersExpectedVotesAutomatically(votes)) return votes.quorum;
  if (
    hasVotequorumFlag(votes, WAIT_FOR_ALL) ||
    hasVotequorumFlag(votes, ALLOW_DOWNSCALE)
  )
    return Infinity;
  // last_man_standing has lowered the expected votes only here. The others can regroup.
  return countMajority(configuration?.expectedVotes || countConfiguredVotes(state));
}

/**
 * Returns the tie breaker if a split can give quorum to its side, while the other side has a
 * majority. `auto_tie_breaker` rounds half of the expected votes down. Corosync rules out a
 * majority elsewhere by counting the nodes that have left, and not their votes.
 */
export function findUnsafeTieBreaker(
  state: Pick<LocalCorosyncSnapshot, 'configuration' | 'members' | 'votes'>,
): ConfiguredNode | undefined {
  const { votes, members, configuration } = state;
  const setting = configuration?.autoTieBreakerNode;
  if (!votes || !setting || !hasVotequorumFlag(votes, AUTO_TIE_BREAKER))
    return undefined;
  const expected = votes.nodeExpectedVotes;
  const memberIds = new Set(members);
  const nodes = listConfiguredNodes(state).filter(
    ({ id }) => !lowersExpectedVotesAutomatically(votes) || memberIds.has(id),
  );
  // The two sides need all expected votes between them.
  if (
    expected % 2 === 0 ||
    nodes.reduce((sum, node) => sum + node.votes, 0) !== expected
  )
    return undefined;
  const preferredId = findTieBreakerNode(
    setting,
    nodes.map(({ id }) => id),
  );
  const otherVotes = nodes
    .filter(({ id }) => id !== preferredId)
    .map((node) => node.votes);
  return canSumWithFewerNodes(otherVotes, countMajority(expected))
    ? nodes.find(({ id }) => id === preferredId)
    : undefined;
}

/**
 * Whether the votes of some nodes add up to exactly `target`, and one of those nodes has several
 * votes. A target that is too large to search for counts as reachable.
 */
function canSumWithFewerNodes(nodeVotes: readonly number[], target: number): boolean {
  if (target > MAX_SEARCHED_VOTES) return true;
  // Bit n is set if n is such a sum. Only a node with several votes begins a sum, so those come first.
  let sums = 0n;
  for (const votes of nodeVotes.toSorted((a, b) => b - a))
    sums |= (votes > 1 ? sums | 1n : sums) << BigInt(votes);
  return ((sums >> BigInt(target)) & 1n) === 1n;
}

/** Whether Corosync lowers the expected votes by itself when nodes leave. */
export const lowersExpectedVotesAutomatically = (votes: VotequorumInfo): boolean =>
  hasVotequorumFlag(votes, LAST_MAN_STANDING) ||
  hasVotequorumFlag(votes, ALLOW_DOWNSCALE);

/** Counts the votes of all nodes in corosync.conf, whether they are members or not. */
export const countConfiguredVotes = (
  state: Pick<LocalCorosyncSnapshot, 'configuration'>,
): number =>
  state.configuration?.hasNodeList
    ? listConfiguredNodes(state).reduce((sum, node) => sum + node.votes, 0)
    : (state.configuration?.expectedVotes ?? 0);

/** Whether a quorum device is configured, and is known not to vote for the local node. */
export const lacksQdeviceVote = ({
  configuration,
  votes,
}: Pick<LocalCorosyncSnapshot, 'configuration' | 'votes'>): boolean =>
  configuration?.qdevice === true &&
  votes !== undefined &&
  !hasVotequorumFlag(votes, QDEVICE_CAST_VOTE);

/**
 * Whether corosync-qnetd runs on a cluster node, so that the device's vote fails with that
 * node. It should run outside the cluster.
 */
export function isQnetdHostedOnNode(
  { configuration, qnetdLocation, votes }: VoteCountState,
  nodeId: number,
): boolean {
  if (qnetdLocation?.isLocal && nodeId === votes?.nodeid) return true;
  const host = configuration?.qnetdHost;
  if (host === undefined) return false;
  const node = configuration?.nodes.find(({ id }) => id === nodeId);
  if (node === undefined) return false;
  return node.name === host || node.links.some(({ address }) => address === host);
}

const countDeviceVotes = (votes: VotequorumInfo): number =>
  hasVotequorumFlag(votes, QDEVICE_CAST_VOTE) ? votes.qdeviceVotes : 0;

/**
 * Returns the number of quorum votes that a node has, or NaN if the node is not in the
 * configuration.
 */
export function getNodeVotes(
  { votes, configuration }: VoteCountState,
  nodeId: number,
): number {
  if (nodeId === votes?.nodeid) return votes.nodeVotes;
  return configuration?.nodes.find(({ id }) => id === nodeId)?.votes ?? Number.NaN;
}

/** Counts the partition's current votes as the nodes other than `failingId` see them. */
function countVotesSeenBySurvivors(
  state: VoteCountState,
  failingId: number,
): number | undefined {
  const { votes, totalVotesAtPeer } = state;
  if (votes === undefined) return undefined;
  if (failingId === votes.nodeid) return totalVotesAtPeer ?? votes.totalVotes;
  // corosync-quorumtool can give a node other votes than corosync.conf does.
  const configured = countConfiguredMemberVotes(state, votes);
  return configured === votes.totalVotes ? configured : undefined;
}

/**
 * Caches the sum of the members' configured votes for each snapshot, because the sum is
 * needed once for each node that might fail.
 */
const memberVotesBySnapshot = new WeakMap<VoteCountState, number>();

/** Counts the configured votes of the members, and those that the quorum device casts. */
function countConfiguredMemberVotes(
  state: VoteCountState,
  votes: VotequorumInfo,
): number {
  const total =
    memberVotesBySnapshot.get(state) ??
    (state.members ?? []).reduce(
      (sum, id) => sum + getNodeVotes(state, id),
      countDeviceVotes(votes),
    );
  memberVotesBySnapshot.set(state, total);
  return total;
}

/** Returns the member whose partition keeps quorum with exactly half of the votes. */
function findTieBreakerNode(
  setting: string,
  members: readonly number[],
): number | undefined {
  if (setting === 'lowest') return Math.min(...members);
  if (setting === 'highest') return Math.max(...members);
  return setting
    .split(' ')
    .map(Number)
    .find((id) => members.includes(id));
}
