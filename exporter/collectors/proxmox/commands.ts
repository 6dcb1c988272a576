import { sh, wrapCommandInSsh } from '../../util/shell.ts';

/** The command that lists the state of all HA guests, LRMs and the HA manager. */
export const HA_STATUS_COMMAND = 'ha-manager status';

/**
 * The shell command that re-enables Proxmox VE HA after the operator has suspended it with
 * `disarm-ha`.
 */
export const ARM_HA_COMMAND =
  'ha-manager crm-command arm-ha   # can start, stop and move guests';

/**
 * Returns the command that stops an HA guest which cannot migrate, because its node's
 * maintenance would otherwise wait for it forever. Released Ansible playbooks take this line
 * from the output of `may-reboot` and run it as root, so only its trailing shell comment may
 * change.
 */
export const formatStopGuestCommand = (id: string): string =>
  sh`ha-manager set ${id} --state stopped   # stops the guest, so that its node can reboot. Afterwards: --state started`;

/** Returns the command that clears the error state of an HA guest. */
export const formatClearGuestErrorCommand = (id: string): string =>
  sh`ha-manager set ${id} --state disabled   # stops the guest and clears the error. After 30 s: --state started`;

/** Returns the command that removes the lock of a guest, such as `vm:100`, on its node. */
export function formatUnlockGuestCommand(id: string, node: string): string {
  const [type, vmid] = id.split(':');
  const command = sh`${type === 'ct' ? 'pct' : 'qm'} unlock ${vmid}`;
  return `${wrapCommandInSsh(node, command)}   # only if no task is running for this guest`;
}

/**
 * Returns the command that shows the systemd status of the local resource manager
 * (pve-ha-lrm) on a node.
 */
export const formatLrmStatusCommand = (node: string): string =>
  wrapCommandInSsh(node, 'systemctl status pve-ha-lrm');

/**
 * Returns the command that shows the systemd status of the HA manager (pve-ha-crm) on a node.
 */
export const formatCrmStatusCommand = (node: string): string =>
  wrapCommandInSsh(node, 'systemctl status pve-ha-crm');

/** Returns the command that shows the replication jobs of the guests on a node. */
export const formatReplicationStatusCommand = (node: string): string =>
  wrapCommandInSsh(node, 'pvesr status');

/** Returns the command that shows which storages a node can reach. */
export const formatStorageStatusCommand = (node: string): string =>
  wrapCommandInSsh(node, 'pvesm status');
