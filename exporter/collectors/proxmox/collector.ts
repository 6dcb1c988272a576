import { getStatusIfAvailable } from '../../model/component.ts';
import type { ResourceManagerState } from '../../model/service.ts';
import type { Collector } from '../collector.ts';
import { listSubjectsOfComponent } from '../component-checks.ts';
import { detectDaemon } from '../daemon.ts';
import { daemonChecks } from './checks/daemons.ts';
import { failedNodeGuestChecks } from './checks/failed-node-guests.ts';
import { guestChecks } from './checks/guests.ts';
import { proxmoxCheckInputs } from './checks/inputs.ts';
import { nodeChecks } from './checks/nodes.ts';
import { quorumChecks } from './checks/quorum.ts';
import { standaloneChecks } from './checks/standalone.ts';
import { storageChecks } from './checks/storage.ts';
import { unprotectedGuestChecks } from './checks/unprotected-guests.ts';
import { watchdogChecks } from './checks/watchdog-conflicts.ts';
import { PMXCFS_DAEMON_IDENTIFIERS } from './daemon.ts';
import { collectQuorumAndPeerReports } from './failover-context.ts';
import { proxmoxMetrics } from './metrics.ts';
import { describeQuorumLossEffect, describeQuorumWayOut } from './quorum-loss.ts';
import { ProxmoxHaStatusReader } from './reader.ts';
import { proxmoxReboot } from './reboot-blocker.ts';
import { summarizeHaGuestsAndNodes } from './services.ts';
import type { CorosyncStateWithProxmox } from './state.ts';
import {
  explainWhetherWatchdogResetsNode,
  getArmedWatchdogSeconds,
} from './watchdog.ts';

/** Monitors Proxmox VE's HA manager and predicts the failover of its guests. */
export const proxmoxCollector: Collector<CorosyncStateWithProxmox> = {
  name: 'proxmox',
  metrics: proxmoxMetrics,
  checks: [
    ...storageChecks,
    ...daemonChecks,
    ...quorumChecks,
    ...unprotectedGuestChecks,
    ...nodeChecks,
    ...guestChecks,
    ...failedNodeGuestChecks,
    ...watchdogChecks,
    ...standaloneChecks,
  ],
  checkInputs: proxmoxCheckInputs,
  createReader: ({ onChange, failingBeforeRestart }) =>
    new ProxmoxHaStatusReader(undefined, onChange, failingBeforeRestart),
  detectComponent: (corosync) => detectDaemon(PMXCFS_DAEMON_IDENTIFIERS, corosync),
  describeServices,
  listSubjects,
  reboot: proxmoxReboot,
};

/** Lists the label values that are no services: queued guests and storages. */
function listSubjects({
  proxmox,
}: CorosyncStateWithProxmox): readonly string[] | undefined {
  return listSubjectsOfComponent(
    proxmox,
    [PMXCFS_DAEMON_IDENTIFIERS.name, 'proxmox-status', 'Proxmox VE status'],
    ({ queuedGuests = [], storageIds = [] }) => [...queuedGuests, ...storageIds],
  );
}

function describeServices(cluster: CorosyncStateWithProxmox): ResourceManagerState {
  const state = getStatusIfAvailable(cluster.proxmox);
  const lastState = state ?? cluster.lastProxmox;
  return {
    ...(state
      ? summarizeHaGuestsAndNodes(state, collectQuorumAndPeerReports(cluster, state))
      : { services: [], nodes: [] }),
    watchdog: explainWhetherWatchdogResetsNode(lastState, cluster.localId),
    watchdogSeconds: lastState && getArmedWatchdogSeconds(lastState, cluster.localId),
    ...(cluster.proxmox.isInstalled && {
      quorumLossEffect: describeQuorumLossEffect(lastState, cluster.localId),
      quorumWayOut: describeQuorumWayOut(cluster),
    }),
  };
}
