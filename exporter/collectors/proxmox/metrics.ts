import type { Metrics } from '../../model/transitional.ts';
import { getReadingValue, isResponding } from '../corosync/daemon.ts';
import { readinessOn } from './failover.ts';
import { outlookIn } from './failover-context.ts';
import { isUsed } from './problems.ts';
import { isRunning } from './services.ts';
import type { ProxmoxCluster } from './state.ts';

/**
 * Which guests does Proxmox's HA manager run here, and would they run again if this
 * node failed?
 */
export function metrics(cluster: ProxmoxCluster): Metrics {
  const { proxmox, localId = 0 } = cluster;
  const state = getReadingValue(proxmox);
  const self = state?.nodes.find(({ id }) => id === localId);
  const ready = state && readinessOn(localId, state, outlookIn(cluster, state));
  const ha = state && isUsed(state) ? state : undefined;
  return {
    proxmox_ha_up: [
      '1 if /etc/pve on this node can be read, else 0.',
      isResponding(proxmox),
    ],
    proxmox_ha_armed: [
      '1 if the HA manager would recover guests, else 0.',
      ha?.alive && !ha.disarmed,
    ],
    proxmox_ha_lrm_up: [
      '1 if the local resource manager of this node works, else 0.',
      ha && self?.lrm,
    ],
    proxmox_ha_maintenance: [
      '1 if this node is in maintenance, else 0.',
      self && self.state === 'maintenance',
    ],
    proxmox_ha_guest_running: [
      '1 if the guest runs on this node, 0 if it should run and runs on no node.',
      // Each node reports the others' guests only if they are down: that saves most
      // series.
      state?.guests
        .filter(
          (guest) =>
            guest.wanted === 'started' &&
            (guest.node === self?.name || !isRunning(guest, state)),
        )
        .map((guest) => [
          { guest: guest.id, node: guest.node },
          isRunning(guest, state),
        ]),
    ],
    proxmox_ha_failover_ready: [
      '1 if the guest on this node would run elsewhere if the node failed now, else 0.',
      ready?.map(([guest, isReady]) => [{ guest, node: self?.name ?? '' }, isReady]),
    ],
  };
}
