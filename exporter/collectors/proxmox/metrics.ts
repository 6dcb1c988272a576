import { getLocalNodeName } from '../../corosync/config.ts';
import { getStatusIfAvailable, isDaemonResponding } from '../../model/component.ts';
import { COROSYNC_UNREACHABLE_DESCRIPTIONS } from '../../model/corosync-unreachable.ts';
import type { MetricDefinition, Sample } from '../../model/metric.ts';
import { memoizeByIdentityAndDeepEquality } from '../../util/memoize.ts';
import {
  type GuestFailoverReadiness,
  listLocalGuestFailoverReadiness,
} from './failover.ts';
import { collectQuorumAndPeerReports } from './failover-context.ts';
import {
  isGuestRequestedToRun,
  isGuestRunningOnOnlineNode,
  isHaInUse,
  isRunStateUnknown,
} from './queries.ts';
import type {
  CorosyncStateWithProxmox,
  HaGuest,
  ProxmoxNode,
  ProxmoxState,
} from './state.ts';
import { getArmedWatchdogSeconds } from './watchdog.ts';

/** The metrics of the Proxmox VE HA manager and of the guests on the local node. */
export const proxmoxMetrics: readonly MetricDefinition<CorosyncStateWithProxmox>[] = [
  {
    name: 'corosync_standalone',
    type: 'gauge',
    help: '1 on a Proxmox VE node that has never been in a cluster, else absent.',
    read: ({ isStandalone }) => isStandalone || undefined,
  },
  {
    name: 'proxmox_ha_up',
    type: 'gauge',
    help: '1 if the HA status in /etc/pve can be read on this node, else 0.',
    read: ({ proxmox }) => isDaemonResponding(proxmox),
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
    name: 'proxmox_ha_watchdog_armed',
    type: 'gauge',
    help: 'Only while this node has no quorum, or its Corosync is down: 1 if its HA watchdog was armed in the last readable status, so that it resets the node, else 0.',
    labelNames: ['node'],
    read: readArmedWatchdog,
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
    help: '1 if the HA guest runs on this node, 0 if it should be running but is stopped, or its node is offline.',
    labelNames: ['guest', 'node'],
    read: (cluster) => {
      const state = getStatusIfAvailable(cluster.proxmox);
      const localName = findLocalNode(cluster)?.name;
      return (
        state && listRunningSamples(state.guests, { nodes: state.nodes, localName })
      );
    },
  },
  {
    name: 'proxmox_ha_failover_ready',
    type: 'gauge',
    help: '1 if the HA manager would try to start the guest on another node if this node failed now, and no obstacle is known, else 0.',
    labelNames: ['guest', 'node'],
    read: (cluster) => {
      const state = getStatusIfAvailable(cluster.proxmox);
      if (state === undefined) return undefined;
      const context = collectQuorumAndPeerReports(cluster, state);
      const readiness = listLocalGuestFailoverReadiness(
        state,
        context,
        cluster.localId,
      );
      return listReadinessSamples(readiness, findLocalNode(cluster)?.name ?? '');
    },
  },
];

function getStateIfHaInUse({
  proxmox,
}: CorosyncStateWithProxmox): ProxmoxState | undefined {
  const state = getStatusIfAvailable(proxmox);
  return state && isHaInUse(state) ? state : undefined;
}

const findLocalNode = ({
  proxmox,
  localId,
}: CorosyncStateWithProxmox): ProxmoxNode | undefined =>
  getStatusIfAvailable(proxmox)?.nodes.find(({ id }) => id === localId);

interface LocalView {
  readonly nodes: readonly ProxmoxNode[];
  readonly localName: string | undefined;
}

/**
 * Returns the samples of `proxmox_ha_guest_running` for the guests that should run. A guest
 * of another node is included only while it is down, which saves most series.
 */
const listRunningSamples = memoizeByIdentityAndDeepEquality(
  (guests: readonly HaGuest[], { nodes, localName }: LocalView): readonly Sample[] =>
    guests
      .filter(
        (guest) => isGuestRequestedToRun(guest) && !isRunStateUnknown(guest, nodes),
      )
      .filter(
        (guest) =>
          guest.node === localName || !isGuestRunningOnOnlineNode(guest, nodes),
      )
      .map((guest) => [
        { guest: guest.id, node: guest.node },
        isGuestRunningOnOnlineNode(guest, nodes),
      ]),
);

const listReadinessSamples = memoizeByIdentityAndDeepEquality(
  (readiness: readonly GuestFailoverReadiness[], node: string): readonly Sample[] =>
    readiness.map(({ guest, isReady }) => [{ guest, node }, isReady]),
);

/** /etc/pve can hang exactly when this matters, so the last status that could be read counts. */
function readArmedWatchdog(cluster: CorosyncStateWithProxmox): readonly Sample[] {
  const { up, outage = 'stopped', quorum, localId } = cluster;
  const isDown = !up && !COROSYNC_UNREACHABLE_DESCRIPTIONS[outage].corosyncMayBeHealthy;
  if (!isDown && quorum?.quorate !== false) return [];
  const state = getStatusIfAvailable(cluster.proxmox) ?? cluster.lastProxmox;
  if (!state?.nodes.some(({ id }) => id === localId)) return [];
  const isArmed = getArmedWatchdogSeconds(state, localId) !== undefined;
  return [[{ node: getLocalNodeName(cluster) }, isArmed]];
}
