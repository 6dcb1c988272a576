import { findMemberNodes } from '../corosync/membership.ts';
import { listAllNamesOfNode } from '../health/resource-managers.ts';
import type { ClusterState } from '../health/state.ts';
import { getStatusIfAvailable } from '../model/component.ts';
import type { RebootRequest } from '../model/reboot.ts';
import { formatList } from '../util/text.ts';

/**
 * Counts the running Proxmox VE guests outside HA on a node, which stop when it reboots.
 * Undefined without Proxmox VE, and if the number is unknown.
 */
export function countGuestsOutsideHaOnNode(
  state: ClusterState,
  nodeName: string | undefined,
): number | undefined {
  const proxmox = getStatusIfAvailable(state.proxmox);
  if (proxmox?.unmanagedGuestCounts === undefined) return undefined;
  const aliases = listAllNamesOfNode(state, nodeName);
  const node = proxmox.nodes.find(({ name }) => aliases.includes(name));
  if (node === undefined) return undefined;
  return node.online ? (proxmox.unmanagedGuestCounts[node.name] ?? 0) : 0;
}

/**
 * Lists the risks that the `may-reboot` command does not check, as noun phrases such as
 * "services that the cluster does not manage".
 */
export function listTopicsNotCheckedBeforeReboot(
  state: ClusterState,
  { node, dryRun }: RebootRequest,
): readonly string[] {
  const risks = [
    'whether the node will boot again',
    'services that the cluster does not manage',
    'replication and quorum inside applications',
    'storage outside the cluster, such as a SAN or an external Ceph',
  ];
  if (
    state.proxmox.isInstalled &&
    countGuestsOutsideHaOnNode(state, node) === undefined
  )
    risks.push('the number of guests outside HA');
  if (state.isConfigFileUnknown) risks.push('unapplied changes in corosync.conf');
  const outdated = findMemberNodes(state).filter(({ id }) => {
    const report = state.peerReports[id];
    return report && !(dryRun ? report.answersDryRun : report.answersLockRequests);
  });
  if (outdated.length > 0)
    risks.push(
      `objections from ${formatList(outdated.map(({ name }) => name))}, where the exporter is too old to be asked`,
    );
  return risks;
}
