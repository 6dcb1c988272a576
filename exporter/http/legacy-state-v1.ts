import { getReadingValue, isResponding } from '../collectors/corosync/daemon.ts';
import type { ClusterState } from '../collectors/index.ts';

/**
 * What /api/v1/state shows: everything that is known, with two keys for each of these.
 */
export function serializeStateV1(state: ClusterState): object {
  const { pacemaker, proxmox, lastProxmox, views, ...rest } = state;
  return {
    ...rest,
    // What follows from the stays is in the changes.
    views: Object.fromEntries(
      Object.entries(views).map(([id, { stays, ...view }]) => [id, view]),
    ),
    pacemakerUp: isResponding(pacemaker),
    pacemaker: getReadingValue(pacemaker),
    proxmoxUp: isResponding(proxmox),
    proxmox: getReadingValue(proxmox) ?? lastProxmox,
  };
}
