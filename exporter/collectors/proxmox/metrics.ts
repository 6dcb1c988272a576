import type { MetricDefinition, Sample } from '../../model/metric.ts';
import { getReadingValue, isResponding } from '../corosync/daemon.ts';
import { memoizePerSource } from './cache.ts';
import { type GuestReadiness, listLocalReadiness } from './failover.ts';
import { createFailoverContext } from './failover-context.ts';
import { isHaInUse, isServing, shouldRun } from './queries.ts';
import type { Guest, ProxmoxCluster, ProxmoxNode, ProxmoxState } from './state.ts';

/** The metrics of the Proxmox VE HA manager and of the guests on the local node. */
export const proxmoxMetrics: readonly MetricDefinition<ProxmoxCluster>[] = [
  {
    name: 'proxmox_ha_up',
    type: 'gauge',
    help: '1 if the HA status in /etc/pve can be read on this node, else 0.',
    read: ({ proxmox }) => isResponding(proxmox),
  },
  {
    name: 'proxmox_ha_armed',
    type: 'gauge',
    help: '1 if the HA manager is active and not disarmed, so that it recovers guests, else 0.',
    read: (cluster) => {
      const state = getStateIfHaInUse(cluster);
      return state?.isManagerActive && !state.disarmed;
    },
  },
  {
    name: 'proxmox_ha_lrm_up',
    type: 'gauge',
    help: '1 if the local resource manager (pve-ha-lrm) of this node is running, else 0.',
    read: (cluster) =>
      getStateIfHaInUse(cluster) && findLocalNode(cluster)?.isLrmActive,
  },
  {
    name: 'proxmox_ha_maintenance',
    type: 'gauge',
    help: '1 if this node is in HA maintenance mode, else 0.',
    read: (cluster) => {
      const node = findLocalNode(cluster);
      return node && node.state === 'maintenance';
    },
  },
  {
    name: 'proxmox_ha_guest_running',
    type: 'gauge',
    help: '1 if the HA guest runs on this node, 0 if it should be running but runs on no node.',
    labelNames: ['guest', 'node'],
    read: (cluster) => {
      const state = getReadingValue(cluster.proxmox);
      const localName = findLocalNode(cluster)?.name;
      return (
        state && listRunningSamples(state.guests, { nodes: state.nodes, localName })
      );
    },
  },
  {
    name: 'proxmox_ha_failover_ready',
    type: 'gauge',
    help: '1 if the HA guest would start on another node if this node failed now, else 0.',
    labelNames: ['guest', 'node'],
    read: (cluster) => {
      const state = getReadingValue(cluster.proxmox);
      if (state === undefined) return undefined;
      const context = createFailoverContext(cluster, state);
      const readiness = listLocalReadiness(state, context, cluster.localId);
      return listReadinessSamples(readiness, findLocalNode(cluster)?.name ?? '');
    },
  },
];

function getStateIfHaInUse({ proxmox }: ProxmoxCluster): ProxmoxState | undefined {
  const state = getReadingValue(proxmox);
  return state && isHaInUse(state) ? state : undefined;
}

const findLocalNode = ({ proxmox, localId }: ProxmoxCluster): ProxmoxNode | undefined =>
  getReadingValue(proxmox)?.nodes.find(({ id }) => id === localId);

interface LocalView {
  readonly nodes: readonly ProxmoxNode[];
  readonly localName: string | undefined;
}

/**
 * Returns the samples of `proxmox_ha_guest_running` for the guests that should run. A guest
 * of another node is included only while it is down, which saves most series.
 */
const listRunningSamples = memoizePerSource(
  (guests: readonly Guest[], { nodes, localName }: LocalView): readonly Sample[] =>
    guests
      .filter(shouldRun)
      .filter((guest) => guest.node === localName || !isServing(guest, nodes))
      .map((guest) => [{ guest: guest.id, node: guest.node }, isServing(guest, nodes)]),
);

const listReadinessSamples = memoizePerSource(
  (readiness: readonly GuestReadiness[], node: string): readonly Sample[] =>
    readiness.map(({ guest, isReady }) => [{ guest, node }, isReady]),
);
