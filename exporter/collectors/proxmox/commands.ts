import type { NextStep } from '../../model/next-step.ts';
import { sh } from '../../util/shell.ts';

/** The command that lists the state of all HA guests, LRMs and the HA manager. */
export const HA_STATUS_COMMAND = 'ha-manager status';

/** The shell comment that points to the remedies which stop, reset or remove a guest. */
export const SEE_GUEST_RUNBOOK = '   # then see the runbook "Proxmox VE guests"';

/** The next step after `disarm-ha`. It only reads, because arming HA also arms the watchdogs. */
export const DISARMED_HA_COMMAND = `${HA_STATUS_COMMAND}   # when the work is done, see ProxmoxHaDown in the alert reference`;

/**
 * Returns the command that stops an HA guest which cannot migrate, because its node's
 * maintenance would otherwise wait for it forever. Released Ansible playbooks take this line
 * from the output of `may-reboot` and run it as root, so only its trailing shell comment may
 * change.
 */
export const formatStopGuestCommand = (id: string): string =>
  sh`ha-manager set ${id} --state stopped   # stops the guest, so that its node can reboot. Afterwards: --state started`;

/** Returns the command that shows whether a task on a node still needs the lock of a guest. */
export const formatActiveTasksCommand = (node: string): NextStep => ({
  host: node,
  command:
    'pvenode task list --source active   # if the guest has no task, see ProxmoxGuestLocked in the alert reference',
});

/**
 * Returns the command that shows the systemd status of the local resource manager
 * (pve-ha-lrm) on a node.
 */
export const formatLrmStatusCommand = (node: string): NextStep => ({
  host: node,
  command: 'systemctl status pve-ha-lrm',
});

/**
 * Returns the command that shows the systemd status of the HA manager (pve-ha-crm) on a node.
 */
export const formatCrmStatusCommand = (node: string): NextStep => ({
  host: node,
  command: 'systemctl status pve-ha-crm',
});

/** Returns the command that shows the replication jobs of the guests on a node. */
export const formatReplicationStatusCommand = (node: string): NextStep => ({
  host: node,
  command: 'pvesr status',
});

/** Returns the command that shows which storages a node can reach. */
export const formatStorageStatusCommand = (node: string): NextStep => ({
  host: node,
  command: 'pvesm status',
});
