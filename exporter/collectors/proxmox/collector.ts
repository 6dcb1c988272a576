import { getLocalNodeName } from '../../corosync/config.ts';
import {
  type CheckDefinition,
  listCheckDefinitionsInModule,
} from '../../model/check.ts';
import { getStatusIfAvailable } from '../../model/component.ts';
import { createProblem, type Problem } from '../../model/problem.ts';
import type { ResourceManagerState } from '../../model/service.ts';
import type { Collector } from '../collector.ts';
import { createMissingStatusHelperProblem, detectDaemon } from '../daemon.ts';
import { CorosyncExporterHelperMissing } from '../helper-checks.ts';
import * as checks from './checks.ts';
import { isClusterFilesystemStale, PMXCFS_DAEMON_IDENTIFIERS } from './daemon.ts';
import {
  findGuestsNotRestartedAfterNodeFailure,
  findUnmanagedGuestsOnFailedNodes,
} from './failed-node-guests.ts';
import { collectQuorumAndPeerReports } from './failover-context.ts';
import { proxmoxMetrics } from './metrics.ts';
import { findHaProblems } from './problems.ts';
import { ProxmoxHaStatusReader } from './reader.ts';
import { summarizeHaGuestsAndNodes } from './services.ts';
import type { CorosyncStateWithProxmox } from './state.ts';
import { explainWhetherWatchdogResetsNode } from './watchdog.ts';
import { findSettingsSlowerThanHaWatchdog } from './watchdog-conflicts.ts';

const allChecks = listCheckDefinitionsInModule(checks);

/** Monitors Proxmox VE's HA manager and predicts the failover of its guests. */
export const proxmoxCollector: Collector<CorosyncStateWithProxmox> = {
  name: 'proxmox',
  metrics: proxmoxMetrics,
  checks: allChecks,
  createReader: ({ onChange }) => new ProxmoxHaStatusReader(undefined, onChange),
  detectComponent: (corosync) => detectDaemon(PMXCFS_DAEMON_IDENTIFIERS, corosync),
  findProblems,
  findUnknownChecks,
  describeServices,
  listSubjects,
};

/** Lists the label values that are no services: queued guests and storages. */
function listSubjects({ proxmox }: CorosyncStateWithProxmox): readonly string[] {
  const { queuedGuests = [], storageIds = [] } = getStatusIfAvailable(proxmox) ?? {};
  return [...queuedGuests, ...storageIds];
}

function findProblems(cluster: CorosyncStateWithProxmox): Iterable<Problem> {
  const { status: proxmox, noStatusReason } = cluster.proxmox;
  if (proxmox)
    return [
      ...findHaProblems(proxmox, collectQuorumAndPeerReports(cluster, proxmox)),
      ...findUnmanagedGuestsOnFailedNodes(proxmox, cluster),
      ...findGuestsNotRestartedAfterNodeFailure(proxmox, cluster.interruptedGuestIds),
      ...findSettingsSlowerThanHaWatchdog(proxmox, cluster),
    ];
  if (noStatusReason === 'unwatched')
    return [createMissingStatusHelperProblem(PMXCFS_DAEMON_IDENTIFIERS, cluster)];
  return noStatusReason === 'silent' ? [reportUnreadableStatus(cluster)] : [];
}

function reportUnreadableStatus(cluster: CorosyncStateWithProxmox): Problem {
  const labels = { node: getLocalNodeName(cluster) };
  const { service, helper } = PMXCFS_DAEMON_IDENTIFIERS;
  if (cluster.isPveUnmounted)
    return createProblem(checks.ProxmoxHaDown.unresponsive, labels, {
      cause: `/etc/pve is not mounted, so ${service} is not running`,
      command: `systemctl status ${service}`,
    });
  if (isClusterFilesystemStale(cluster))
    return createProblem(checks.ProxmoxClusterFilesystemStale, labels, {
      cause:
        "pve-cluster has left its Corosync process group, as it does when the node's disk is full",
      command:
        'df -h /var/lib/pve-cluster   # free some space, then: systemctl restart pve-cluster. Guests keep running',
    });
  return createProblem(checks.ProxmoxHaDown.unresponsive, labels, {
    cause: `${service} or ${helper} is stopped, starting or frozen`,
    command: `systemctl status ${service} ${helper}`,
  });
}

function findUnknownChecks(
  cluster: CorosyncStateWithProxmox,
): readonly CheckDefinition[] {
  const { status: proxmox, isInstalled, noStatusReason } = cluster.proxmox;
  if (isInstalled === false) return [];
  if (noStatusReason === 'outdated')
    return [...allChecks, CorosyncExporterHelperMissing];
  // Corosync alone shows whether /etc/pve is stale.
  if (!proxmox)
    return allChecks.filter((check) => check !== checks.ProxmoxClusterFilesystemStale);
  const { keepsQuorumWithout } = collectQuorumAndPeerReports(cluster, proxmox);
  const areVotesKnown = proxmox.nodes.every(
    ({ name, online }) => !online || keepsQuorumWithout.get(name) !== undefined,
  );
  return [
    ...(areVotesKnown
      ? []
      : [checks.ProxmoxNoQuorumMargin, checks.ProxmoxQdeviceInCluster]),
    ...(cluster.configurationConfirmed ? [] : [checks.ProxmoxTokenTimeoutTooLong]),
    ...(cluster.linkInterfaces ? [] : [checks.ProxmoxSlowLacpBond]),
  ];
}

function describeServices(cluster: CorosyncStateWithProxmox): ResourceManagerState {
  const state = getStatusIfAvailable(cluster.proxmox);
  const watchdog = explainWhetherWatchdogResetsNode(
    state ?? cluster.lastProxmox,
    cluster.localId,
  );
  if (state === undefined) return { services: [], nodes: [], watchdog };
  return {
    ...summarizeHaGuestsAndNodes(state, collectQuorumAndPeerReports(cluster, state)),
    watchdog,
  };
}
