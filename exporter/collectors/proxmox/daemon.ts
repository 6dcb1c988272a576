import { type CpgGroupsState, findNodesInGroup } from '../../corosync/cpg-groups.ts';
import type { MonitoredDaemonDescriptor } from '../daemon.ts';

/** Identifies pmxcfs, the daemon behind /etc/pve, in Corosync and in systemd. */
export const PMXCFS_DAEMON_IDENTIFIERS: MonitoredDaemonDescriptor = {
  name: 'Proxmox VE',
  group: 'pve_dcdb_v1',
  service: 'pve-cluster',
  helper: 'corosync-exporter-proxmox',
};

/**
 * Whether the local copy of /etc/pve no longer receives updates: pmxcfs is in its CPG group
 * on other nodes, but not on this one.
 */
export function isClusterFilesystemStale(cluster: CpgGroupsState): boolean {
  const nodes = findNodesInGroup(cluster, PMXCFS_DAEMON_IDENTIFIERS.group);
  return nodes.length > 0 && !nodes.some(({ id }) => id === cluster.localId);
}

/**
 * Lists the IDs of the online nodes: Corosync's members or, while those are unknown, the nodes in
 * the CPG group of pmxcfs. Empty if neither is known.
 */
export const listOnlineNodeIds = (cluster: CpgGroupsState): readonly number[] =>
  cluster.members ??
  findNodesInGroup(cluster, PMXCFS_DAEMON_IDENTIFIERS.group).map(({ id }) => id);
