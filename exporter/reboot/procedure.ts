import { CorosyncOneVoteFromQuorumLoss } from '../collectors/corosync/checks/votes.ts';
import { collectors } from '../collectors/index.ts';
import { findNodesOutsidePartition } from '../corosync/membership.ts';
import { countVotesWithoutNode, lacksQdeviceVote } from '../corosync/votequorum.ts';
import type { ClusterState } from '../health/state.ts';
import type { Problem } from '../model/problem.ts';

/**
 * Returns the manual steps to reboot a node without which the cluster loses quorum even
 * though every vote is present, so that waiting will not help. Undefined if none of
 * `problems` reports that situation.
 */
export function findManualRebootProcedure(
  state: ClusterState,
  problems: readonly Problem[],
): readonly string[] | undefined {
  const problem = problems.find(
    ({ check }) => check.id === CorosyncOneVoteFromQuorumLoss.id,
  );
  if (problem === undefined) return undefined;
  if (findNodesOutsidePartition(state).length > 0 || lacksQdeviceVote(state))
    return undefined;
  const { node = '', node_id: nodeId } = problem.labels;
  const remainingVotes = countVotesWithoutNode(state, Number(nodeId));
  // No vote would remain that could have quorum, and 0 is not a valid number of expected votes.
  if (!remainingVotes)
    return [
      `${node} has all votes of the cluster, so no other node can take over. Plan an outage of all services.`,
      `Stop the services, and reboot ${node}. may-reboot keeps refusing and takes no lock. Do not change the expected votes: quorum returns with the node.`,
    ];
  const describeLoweringVotes = (command: string): string =>
    `Only if the rest of the cluster needs quorum meanwhile, and you have confirmed on its console that ${node} has shut down cleanly, run on a remaining node: ${command} ${remainingVotes}. Risk: if ${node} is still running, or returns without reaching the others, both sides can run the same services and corrupt their data. Never do this on both sides.`;
  const [componentSteps] = collectors
    .map(({ reboot }) =>
      reboot?.listStepsWithoutQuorum?.(state, { node, describeLoweringVotes }),
    )
    .filter((steps) => steps !== undefined);
  return (
    componentSteps ?? [
      'To avoid this in future, add a quorum device outside the cluster, or another node. Two nodes with working fencing can use two_node: 1 instead. To reboot without that, follow the next steps.',
      'Plan an outage: without quorum, Pacemaker stops all resources by default, DLM blocks, and sbd can reset the remaining nodes. Stop the cluster services on all nodes first if you use sbd.',
      `Move the services away from ${node}, and reboot it. may-reboot keeps refusing and takes no lock, so make sure that no other node reboots.`,
      describeLoweringVotes('corosync-quorumtool -e'),
      'Wait until corosync-quorumtool -s shows all nodes again.',
    ]
  );
}

/** Whether a problem is the missing vote or follows from it, so that the steps deal with it. */
export const isCoveredByProcedure = (
  { check, followsFromQuorumLoss }: Problem,
  { members }: ClusterState,
): boolean =>
  check.id === CorosyncOneVoteFromQuorumLoss.id ||
  followsFromQuorumLoss === true ||
  // The steps for the only node plan an outage of all services.
  (members?.length === 1 && check.followsAbsenceOf === 'anyNode');
