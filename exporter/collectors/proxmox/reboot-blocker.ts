import { getStatusIfAvailable } from '../../model/component.ts';
import type {
  NodeToReboot,
  RebootQuestion,
  RebootVerdict,
  RebootWithoutQuorum,
} from '../../model/reboot.ts';
import type { RebootContribution } from '../collector.ts';
import type { CorosyncStateWithProxmox } from './state.ts';

/** Proxmox VE's part in the decision on a reboot. */
export const proxmoxReboot: RebootContribution<CorosyncStateWithProxmox> = {
  productName: 'Proxmox VE',
  blockers: [{ subject: 'the guests of Proxmox VE', judge: announceGuests }],
  listStepsWithoutQuorum,
};

function announceGuests(
  state: CorosyncStateWithProxmox,
  { node }: RebootQuestion,
): RebootVerdict {
  const unmanagedGuests = countGuestsOutsideHaOnNode(state, node);
  const isUnknown = state.proxmox.isInstalled && unmanagedGuests === undefined;
  const notChecked = isUnknown ? ['the number of guests outside HA'] : [];
  return { kind: 'safe', unmanagedGuests, notChecked };
}

/**
 * Counts the running Proxmox VE guests outside HA on a node, which stop when it reboots.
 * Undefined without Proxmox VE, and if the number is unknown.
 */
function countGuestsOutsideHaOnNode(
  state: CorosyncStateWithProxmox,
  { aliases }: NodeToReboot,
): number | undefined {
  const proxmox = getStatusIfAvailable(state.proxmox);
  if (proxmox?.unmanagedGuestCounts === undefined) return undefined;
  const node = proxmox.nodes.find(({ name }) => aliases.includes(name));
  if (node === undefined) return undefined;
  return node.online ? (proxmox.unmanagedGuestCounts[node.name] ?? 0) : 0;
}

function listStepsWithoutQuorum(
  { proxmox }: CorosyncStateWithProxmox,
  { node, describeLoweringVotes }: RebootWithoutQuorum,
): readonly string[] | undefined {
  if (getStatusIfAvailable(proxmox) === undefined) return undefined;
  return [
    'To avoid this in future, add a vote from outside the cluster (pvecm qdevice setup ADDRESS), or another node. To reboot without that, follow the next steps.',
    `Migrate the guests away from ${node}, or shut them down.`,
    'If HA is in use, run systemctl stop pve-ha-lrm on every node, and then systemctl stop pve-ha-crm on every node. Otherwise the watchdog resets the remaining nodes a minute after they lose quorum. HA recovers no guest meanwhile.',
    `Reboot ${node}. may-reboot keeps refusing and takes no lock, so make sure that no other node reboots. The other guests keep running, but without quorum none can be started or changed.`,
    describeLoweringVotes('pvecm expected'),
    'When pvecm status shows all nodes again, run systemctl start pve-ha-crm pve-ha-lrm on every node. The expected votes return to normal by themselves.',
  ];
}
