import { listChecks } from '../../model/check.ts';
import type { Problem } from '../../model/problem.ts';
import type { Manager } from '../../model/transitional.ts';
import {
  problemsOf as serviceProblems,
  toDefinitions,
  warning,
} from '../../model/transitional.ts';
import type { Collector } from '../collector.ts';
import { getLocalNodeName } from '../corosync/config.ts';
import { getReadingValue, silence } from '../corosync/daemon.ts';
import * as checks from './checks.ts';
import { outlookIn } from './failover-context.ts';
import { metrics } from './metrics.ts';
import { watchdogOf } from './problems.ts';
import { daemon, isCutOff, ProxmoxReader } from './reader.ts';
import { managerOf } from './services.ts';
import type { ProxmoxCluster } from './state.ts';

/** Proxmox VE, as the rest of the exporter sees it. */
const proxmox = {
  open: () => new ProxmoxReader(),
  metrics,

  managerOf(cluster: ProxmoxCluster): Manager {
    const { proxmox, lastProxmox, localId } = cluster;
    const watchdog = watchdogOf(getReadingValue(proxmox) ?? lastProxmox, localId);
    if (typeof proxmox !== 'string')
      return { ...managerOf(proxmox, outlookIn(cluster, proxmox)), watchdog };
    const found =
      proxmox === 'silent' && isCutOff(cluster)
        ? [oldCopy(cluster)]
        : silence(daemon, proxmox, cluster);
    return { services: [], nodes: [], problems: [...found], watchdog };
  },
};

const oldCopy = (cluster: ProxmoxCluster): Problem =>
  warning(getLocalNodeName(cluster), 'has an old copy of /etc/pve', {
    why: 'pve-cluster has left the others there, as it does if the disk is full',
    command:
      'df -h /var/lib/pve-cluster   # make room, then: systemctl restart pve-cluster. Guests keep running',
    needed: 'all',
  });

export const proxmoxCollector: Collector<ProxmoxCluster> = {
  name: 'proxmox',
  metrics: [],
  checks: listChecks(checks),
  createReader: proxmox.open,
  discoverMetrics: (state) => toDefinitions(proxmox.metrics(state)),
  describeServices: proxmox.managerOf,
  findProblems(state) {
    const { problems, services } = proxmox.managerOf(state);
    return [...problems, ...serviceProblems(services)];
  },
};
