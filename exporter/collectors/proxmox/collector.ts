import { type CheckDefinition, listChecks } from '../../model/check.ts';
import { createProblem, type Problem } from '../../model/problem.ts';
import type { ResourceManager } from '../../model/service.ts';
import type { Collector } from '../collector.ts';
import { getLocalNodeName } from '../corosync/config.ts';
import { getReadingValue, reportMissingHelper } from '../corosync/daemon.ts';
import { CorosyncExporterHelperMissing } from '../helper-checks.ts';
import * as checks from './checks.ts';
import { isClusterFilesystemStale, PROXMOX_DAEMON } from './daemon.ts';
import { createFailoverContext } from './failover-context.ts';
import { proxmoxMetrics } from './metrics.ts';
import { findHaProblems } from './problems.ts';
import { ProxmoxReader } from './reader.ts';
import { describeHaManager } from './services.ts';
import type { ProxmoxCluster } from './state.ts';
import { describeWatchdog } from './watchdog.ts';

const allChecks = listChecks(checks);

/** Monitors Proxmox VE's HA manager and predicts the failover of its guests. */
export const proxmoxCollector: Collector<ProxmoxCluster> = {
  name: 'proxmox',
  metrics: proxmoxMetrics,
  checks: allChecks,
  createReader: () => new ProxmoxReader(),
  findProblems,
  findUnknownChecks,
  describeServices,
  // A queued guest is not a service yet.
  listSubjects: ({ proxmox }) => getReadingValue(proxmox)?.queuedGuests ?? [],
};

function findProblems(cluster: ProxmoxCluster): Iterable<Problem> {
  const { proxmox } = cluster;
  if (typeof proxmox !== 'string')
    return findHaProblems(proxmox, createFailoverContext(cluster, proxmox));
  if (proxmox === 'unwatched') return [reportMissingHelper(PROXMOX_DAEMON, cluster)];
  return proxmox === 'silent' ? [reportUnreadableStatus(cluster)] : [];
}

function reportUnreadableStatus(cluster: ProxmoxCluster): Problem {
  const labels = { node: getLocalNodeName(cluster) };
  if (isClusterFilesystemStale(cluster))
    return createProblem(checks.ProxmoxClusterFilesystemStale, labels, {
      cause:
        "pve-cluster has left its Corosync process group, as it does when the node's disk is full",
      command:
        'df -h /var/lib/pve-cluster   # free some space, then: systemctl restart pve-cluster. Guests keep running',
    });
  const { service, helper } = PROXMOX_DAEMON;
  return createProblem(checks.ProxmoxHaDown.unresponsive, labels, {
    cause: `${service} or ${helper} is stopped, starting or frozen`,
    command: `systemctl status ${service} ${helper}`,
  });
}

function findUnknownChecks(cluster: ProxmoxCluster): readonly CheckDefinition[] {
  const { proxmox } = cluster;
  if (proxmox === 'absent') return [];
  if (proxmox === 'outdated') return [...allChecks, CorosyncExporterHelperMissing];
  // Corosync alone shows whether /etc/pve is stale.
  if (typeof proxmox === 'string')
    return allChecks.filter((check) => check !== checks.ProxmoxClusterFilesystemStale);
  const { keepsQuorumWithout } = createFailoverContext(cluster, proxmox);
  const areVotesKnown = proxmox.nodes.every(
    ({ name, online }) => !online || keepsQuorumWithout.get(name) !== undefined,
  );
  return areVotesKnown
    ? []
    : [checks.ProxmoxNoQuorumMargin, checks.ProxmoxQdeviceInCluster];
}

function describeServices(cluster: ProxmoxCluster): ResourceManager {
  const state = getReadingValue(cluster.proxmox);
  const watchdog = describeWatchdog(state ?? cluster.lastProxmox, cluster.localId);
  if (state === undefined) return { services: [], nodes: [], watchdog };
  return {
    ...describeHaManager(state, createFailoverContext(cluster, state)),
    watchdog,
  };
}
