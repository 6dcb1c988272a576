import { CorosyncOneVoteFromQuorumLoss } from '../corosync/checks.ts';
import { findNodesOutsidePartition } from '../corosync/membership.ts';
import { countVotesWithoutNode, lacksQdeviceVote } from '../corosync/votequorum.ts';
import type { ClusterState } from '../health/state.ts';
import { getStatusIfAvailable } from '../model/component.ts';
import type { Problem } from '../model/problem.ts';

/**
 * Returns the manual steps to reboot a node without which the cluster loses quorum even
 * though every vote is present, so that waiting will not help. Undefined if none of
 * `blockers` reports that situation.
 */
export function findManualRebootProcedure(
  state: ClusterState,
  blockers: readonly Problem[],
): readonly string[] | undefined {
  const blocker = blockers.find(
    ({ check }) => check.id === CorosyncOneVoteFromQuorumLoss.id,
  );
  if (blocker === undefined) return undefined;
  if (findNodesOutsidePartition(state).length > 0 || lacksQdeviceVote(state))
    return undefined;
  const { node = '', node_id: nodeId } = blocker.labels;
  const remainingVotes = countVotesWithoutNode(state, Number(nodeId));
  const isProxmox = getStatusIfAvailable(state.proxmox) !== undefined;
  const lowerVotes = isProxmox ? 'pvecm expected' : 'corosync-quorumtool -e';
  const lowering = `Only if the rest of the cluster needs quorum meanwhile, and you have confirmed on its console that ${node} has shut down cleanly, run on a remaining node: ${lowerVotes} ${remainingVotes}. Risk: if ${node} is still running, or returns without reaching the others, both sides can run the same services and corrupt their data. Never do this on both sides.`;
  return isProxmox
    ? [
        'To avoid this in future, add a vote from outside the cluster (pvecm qdevice setup ADDRESS), or another node. To reboot without that, follow the next steps.',
        `Migrate the guests away from ${node}, or shut them down.`,
        'If HA is in use, run systemctl stop pve-ha-lrm on every node, and then systemctl stop pve-ha-crm on every node. Otherwise the watchdog resets the remaining nodes a minute after they lose quorum. HA recovers no guest meanwhile.',
        `Reboot ${node}. may-reboot keeps refusing and takes no lock, so make sure that no other node reboots. The other guests keep running, but without quorum none can be started or changed.`,
        lowering,
        'When pvecm status shows all nodes again, run systemctl start pve-ha-crm pve-ha-lrm on every node. The expected votes return to normal by themselves.',
      ]
    : [
        'To avoid this in future, add a quorum device outside the cluster, or another node. Two nodes with working fencing can use two_node: 1 instead. To reboot without that, follow the next steps.',
        'Plan an outage: without quorum, Pacemaker stops all resources by default, DLM blocks, and sbd can reset the remaining nodes. Stop the cluster services on all nodes first if you use sbd.',
        `Move the services away from ${node}, and reboot it. may-reboot keeps refusing and takes no lock, so make sure that no other node reboots.`,
        lowering,
        'Wait until corosync-quorumtool -s shows all nodes again.',
      ];
}
