import { VotequorumFlag, type VotequorumInfo } from '../../../../src/index.ts';
import { PACEMAKER_GROUPS } from '../../../corosync/cpg-groups.ts';
import {
  findMemberNodes,
  findNodesOutsidePartition,
} from '../../../corosync/membership.ts';
import {
  countConfiguredVotes,
  countMajority,
  countVotesNeededElsewhere,
  countVotesWithoutNode,
  findUnsafeTieBreaker,
  getNodeVotes,
  hasVotequorumFlag,
  isQnetdHostedOnNode,
  keepsQuorumWithoutNode,
  lacksQdeviceVote,
  lowersExpectedVotesAutomatically,
  type VoteCountState,
} from '../../../corosync/votequorum.ts';
import { wasShutDownCleanly } from '../../../model/absence-lookup.ts';
import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { SHOW_VOTES } from '../../../model/next-step.ts';
import { getNodeMetricLabels } from '../../../model/node.ts';
import { PEER_REPORT_CPG_GROUP } from '../../../model/peers.ts';
import {
  createProblem,
  type Problem,
  type ProblemDetails,
} from '../../../model/problem.ts';
import type { ResourceManagerState } from '../../../model/service.ts';
import { sh } from '../../../util/shell.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import type { FinderInputs } from '../../check-inputs.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { CorosyncState } from '../../state.ts';
import type { CorosyncCheckInputs } from './inputs.ts';

/** The checks of the votes: too few to spare, or enough for two partitions. */
export const voteChecks = new CheckList<CorosyncCheckInputs>();

/** Returns a phrase such as "2 votes are needed". */
const formatNeededVotes = (count: number): string =>
  `${count} ${count === 1 ? 'vote is' : 'votes are'} needed`;

/** Fails when a quorum device is configured, but does not vote for the local node. */
export const CorosyncQdeviceNotVoting = voteChecks.define({
  id: 'CorosyncQdeviceNotVoting',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'The quorum device does not vote for {node}',
  impact: 'The cluster tolerates fewer node failures than it was designed for.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  perInstance: true,
  rebootRefusal: {
    kind: 'none',
    because:
      'CorosyncOneVoteFromQuorumLoss refuses if the other nodes need the missing vote.',
  },
  needs: ['configuration', 'votes', 'localNodeName'],
  *find(state, check) {
    if (!lacksQdeviceVote(state)) return;
    const details = explainMissingQdeviceVote(state.votes);
    yield createProblem(check, { node: state.localNodeName }, details);
  },
});

/** Returns the cause and the next step for a quorum device that does not vote. */
export function explainMissingQdeviceVote(
  votes: VotequorumInfo,
): Pick<ProblemDetails, 'command'> & { readonly cause: string } {
  if (!hasVotequorumFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_REGISTERED)) {
    return {
      cause: 'corosync-qdevice is not registered with Corosync',
      command: 'systemctl status corosync-qdevice',
    };
  }
  return {
    cause: hasVotequorumFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_ALIVE)
      ? 'corosync-qdevice runs, but gets no vote from its server'
      : 'corosync-qdevice is registered, but sends no heartbeat',
    command: 'timeout 5 corosync-qdevice-tool -sv',
  };
}

/** Fails when half of the votes or fewer are enough for quorum, now, after a split or after a restart. */
export const CorosyncExpectedVotesTooLow = voteChecks.define({
  id: 'CorosyncExpectedVotesTooLow',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: [],
  summary: 'The expected votes are too low',
  impact:
    'Two partitions could have quorum at the same time, and run the same services.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: {
      chosenByProblem:
        'a node that would have quorum alone when it starts, because of expected_votes in corosync.conf',
    },
    kind: 'harmful',
    permanent: true,
    wayOut:
      'Correct expected_votes in corosync.conf on all nodes, and see the runbook "Reload Corosync".',
  },
  needs: ['configuration', 'votes'],
  uses: ['members'],
  find: findLowExpectedVotes,
});

/** Checks that quorum needs a majority of all votes: now, after a split and after a restart. */
export function* findLowExpectedVotes(
  state: FinderInputs<'configuration' | 'votes', 'members'>,
  check: CheckDefinition<never>,
): Iterable<Problem> {
  const cause = explainLowQuorum(state);
  if (cause === undefined) {
    yield* findMinorityWithTieBreaker(state, check);
    return;
  }
  // A node that starts has the file's expected votes until it hears the others.
  const { nodes, expectedVotes } = state.configuration;
  const blocksRebootOf = nodes
    .filter(({ votes }) => expectedVotes > 0 && votes >= countMajority(expectedVotes))
    .map(({ name }) => name);
  yield createProblem(check, {}, { cause, command: SHOW_VOTES, blocksRebootOf });
}

function* findMinorityWithTieBreaker(
  state: FinderInputs<'configuration' | 'votes', 'members'>,
  check: CheckDefinition<never>,
): Iterable<Problem> {
  const tieBreaker = findUnsafeTieBreaker(state);
  if (tieBreaker === undefined) return;
  const expected = state.votes.nodeExpectedVotes;
  const cause = `after a split, auto_tie_breaker can give quorum to the side of ${tieBreaker.name} with ${Math.floor(expected / 2)} of ${expected} votes, while the other side has a majority`;
  yield createProblem(check, {}, { cause, command: SHOW_VOTES, blocksRebootOf: [] });
}

function explainLowQuorum(
  state: FinderInputs<'configuration' | 'votes', 'members'>,
): string | undefined {
  const { votes, configuration } = state;
  const total = countConfiguredVotes(state);
  // While three nodes are members, Corosync needs a majority despite two_node.
  if (hasVotequorumFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_TWONODE)) {
    // Without a nodelist, a third node can join although the file expects two votes.
    const allVotes = Math.max(total, votes.totalVotes);
    return allVotes > 2
      ? `after a split, quorum needs only 1 of ${allVotes} votes (two_node: 1)`
      : undefined;
  }
  // With allow_downscale, expected_votes is a deliberate lower bound.
  if (hasVotequorumFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_ALLOW_DOWNSCALE))
    return undefined;
  if (2 * votes.quorum <= total && !lowersExpectedVotesAutomatically(votes))
    return `quorum needs only ${votes.quorum} of ${total} votes`;
  // The expected votes rise when nodes join, but a restart begins with the file's value.
  const { expectedVotes } = configuration;
  const needed = countMajority(expectedVotes);
  return expectedVotes && 2 * needed <= total
    ? `after a restart, quorum needs only ${needed} of ${total} votes (expected_votes: ${expectedVotes})`
    : undefined;
}

/** Fails when the other members would lose quorum without a node. */
export const CorosyncOneVoteFromQuorumLoss = voteChecks.define({
  id: 'CorosyncOneVoteFromQuorumLoss',
  followsAbsenceOf: 'anyNode',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node', 'node_id'],
  summary: 'Losing {node} would lose quorum',
  impact:
    'If {node} fails or reboots, the cluster loses quorum, and Pacemaker or HA can stop the services that they manage.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: {
      chosenByProblem:
        '{node}, unless the cluster has two nodes and nothing in it needs quorum',
    },
    kind: 'harmful',
    permanent: false,
    wayOut: 'Wait until the missing votes are back.',
  },
  needs: ['configuration', 'members', 'votes', 'manager'],
  uses: ['quorum', 'totalVotesAtPeer', 'groups', 'qnetdLocation'],
  find: findNodesNeededForQuorum,
});

/** Finds the members without which the others would lose quorum. */
export function* findNodesNeededForQuorum(
  state: FinderInputs<
    'configuration' | 'members' | 'votes' | 'manager',
    'quorum' | 'totalVotesAtPeer' | 'qnetdLocation' | 'groups'
  >,
  check: CheckDefinition<'node' | 'node_id'>,
): Iterable<Problem> {
  const { votes, quorum, manager } = state;
  if (quorum?.quorate === false) return;
  for (const node of findMemberNodes(state)) {
    if (keepsQuorumWithoutNode(state, node.id) !== false) continue;
    const remaining = countVotesWithoutNode(state, node.id);
    const qnetd = isQnetdHostedOnNode(state, node.id)
      ? '. The server of the quorum device runs on that node'
      : '';
    // A node that is needed even with all votes present is a choice of the configuration.
    const canHaveMargin = qnetd
      ? votes.nodeExpectedVotes > votes.quorum
      : votes.nodeExpectedVotes - getNodeVotes(state, node.id) >= votes.quorum;
    yield createProblem(check, getNodeMetricLabels(node), {
      cause: `${formatNeededVotes(votes.quorum)}, and ${remaining} would remain${qnetd}`,
      command: SHOW_VOTES,
      forSeconds: canHaveMargin ? undefined : Infinity,
      blocksRebootOf: canRunWithoutQuorum(state, manager) ? [] : [node.name],
      owners: [node.name],
    });
  }
}

/** Fails when it cannot be determined whether the other members would keep quorum without a node. */
export const CorosyncQuorumMarginUnknown = voteChecks.define({
  id: 'CorosyncQuorumMarginUnknown',
  followsAbsenceOf: 'anyNode',
  severity: 'info',
  labels: ['node', 'node_id'],
  summary: 'Quorum without {node} is uncertain',
  impact: 'A reboot of {node} is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: 'node',
    kind: 'unknown',
    permanent: true,
    wayOut: 'Confirm that the other nodes keep quorum without {node}.',
  },
  needs: ['configuration', 'members'],
  uses: ['votes', 'quorum', 'totalVotesAtPeer', 'qnetdLocation'],
  find: findNodesWithUnknownMargin,
});

/** Finds the members without which the others might lose quorum. */
export function* findNodesWithUnknownMargin(
  state: FinderInputs<
    'configuration' | 'members',
    'votes' | 'quorum' | 'totalVotesAtPeer' | 'qnetdLocation'
  >,
  check: CheckDefinition<'node' | 'node_id'>,
): Iterable<Problem> {
  const { votes, quorum } = state;
  // Without a quorum provider, there are neither votes nor quorum.
  if (votes === undefined && quorum === undefined) return;
  if (quorum?.quorate === false) return;
  for (const node of findMemberNodes(state)) {
    if (keepsQuorumWithoutNode(state, node.id) !== undefined) continue;
    yield createProblem(check, getNodeMetricLabels(node), {
      cause: explainUnknownMargin(state, node.id),
      command: SHOW_VOTES,
      owners: [node.name],
    });
  }
}

/**
 * Whether this is a two-node cluster in which nothing needs quorum. Pacemaker must ignore
 * it, and be Corosync's only client: DLM, pmxcfs and sbd need quorum, and so might any other.
 */
function canRunWithoutQuorum(
  { configuration, groups }: Pick<CorosyncState, 'configuration' | 'groups'>,
  { ignoresQuorum, watchdog }: ResourceManagerState,
): boolean {
  if (!ignoresQuorum || watchdog || configuration?.nodes.length !== 2) return false;
  const active = groups?.filter(({ members }) => Object.values(members).some(Boolean));
  return (
    active?.every(
      ({ name }) => name === PEER_REPORT_CPG_GROUP || PACEMAKER_GROUPS.has(name),
    ) === true
  );
}

function explainUnknownMargin(state: VoteCountState, nodeId: number): string {
  if (state.votes === undefined) return 'votequorum does not report the votes';
  if (countVotesWithoutNode(state, nodeId) === undefined)
    return 'the current votes differ from those in corosync.conf';
  return hasVotequorumFlag(
    state.votes,
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_MASTER_WINS,
  )
    ? 'the quorum device uses master_wins, and does not report which node it prefers'
    : 'Corosync was reloaded before the exporter started, so cmap may not show the auto_tie_breaker_node that is in effect';
}

/** Fails when an unreachable node could still be running services, and will not be fenced. */
export const CorosyncSplitBrainRisk = voteChecks.define({
  id: 'CorosyncSplitBrainRisk',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: ['node', 'node_id'],
  summary: 'Possible split brain with {node}',
  impact:
    'If {node} is still running, both partitions can run the same services and corrupt shared data.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  isLikelyCause: true,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['configuration', 'members', 'events', 'manager'],
  needsToResolve: ['votes'],
  uses: ['localId'],
  find: findSplitBrainRisks,
});

/**
 * Finds unreachable nodes that could run the same services as this partition, because
 * they do not need it for quorum and will not be fenced.
 */
export function* findSplitBrainRisks(
  state: FinderInputs<
    'configuration' | 'members' | 'events' | 'manager',
    'votes' | 'localId'
  >,
  check: CheckDefinition<'node' | 'node_id'>,
): Iterable<Problem> {
  const { fencingDisabled, ignoresQuorum, watchdog, services } = state.manager;
  // A watchdog fences a node only if that node has lost quorum.
  const reliesOnWatchdog = Boolean(watchdog) && services.length > 0;
  if (!fencingDisabled && !reliesOnWatchdog) return;
  const { votes } = state;
  const unreachable = findNodesOutsidePartition(state).filter(
    ({ id }) => !wasShutDownCleanly(id, state),
  );
  const theirVotes = unreachable.reduce((sum, node) => sum + node.votes, 0);
  const needed = countVotesNeededElsewhere(state);
  const canBeQuorate = votes !== undefined && theirVotes >= needed;
  if (!canBeQuorate && !ignoresQuorum) return;
  const independence = canBeQuorate
    ? `can keep quorum without this partition (${describeLowQuorum(votes, needed)})`
    : 'keeps its services without quorum (no-quorum-policy=ignore)';
  const fencing = fencingDisabled
    ? 'fencing is disabled'
    : 'its watchdog does not reset it while it has quorum';
  for (const node of unreachable) {
    yield createProblem(check, getNodeMetricLabels(node), {
      cause: `it is unreachable, ${independence}, and ${fencing}`,
      command: sh`ping -c 3 ${node.name}   # if it is running, read the alert reference before you repair the network`,
    });
  }
}

const describeLowQuorum = (votes: VotequorumInfo, needed: number): string =>
  hasVotequorumFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_TWONODE)
    ? 'two_node'
    : `only ${formatNeededVotes(needed)}`;
