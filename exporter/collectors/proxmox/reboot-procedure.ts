import { getStatusIfAvailable } from '../../model/component.ts';
import type { RebootWithoutQuorum } from '../../model/reboot.ts';
import type { CorosyncStateWithProxmox } from './state.ts';

/** Returns the steps to reboot a node without which Proxmox VE loses quorum, if it is in use. */
export function listStepsWithoutQuorum(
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
