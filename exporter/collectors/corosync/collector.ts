import type { Collector } from '../collector.ts';
import type { CorosyncState } from '../state.ts';
import { blockedChecks } from './checks/blocked.ts';
import { configDriftChecks } from './checks/config-drift.ts';
import { availabilityChecks } from './checks/corosync-down.ts';
import { cpgChecks } from './checks/cpg.ts';
import { dropOutChecks } from './checks/drop-outs.ts';
import { duplicateNodeChecks } from './checks/duplicate-node.ts';
import { corosyncCheckInputs } from './checks/inputs.ts';
import { linkInterfaceChecks } from './checks/link-interfaces.ts';
import { linkQualityChecks } from './checks/link-quality.ts';
import { linkChecks } from './checks/links.ts';
import { nodeFailureChecks } from './checks/node-failures.ts';
import { nodelistChecks } from './checks/nodelist.ts';
import { nodeChecks } from './checks/nodes.ts';
import { quorumLossChecks } from './checks/quorum-loss.ts';
import { quorumProviderChecks } from './checks/quorum-provider.ts';
import { rebootLockChecks } from './checks/reboot-lock.ts';
import { stateDirChecks } from './checks/state-dir.ts';
import { statsSelectionChecks } from './checks/stats-selection.ts';
import { totemChecks } from './checks/totem.ts';
import { voteChecks } from './checks/votes.ts';
import { createConfigDriftReader } from './config/reader.ts';
import { createCpgReader } from './cpg/reader.ts';
import { createLinkReader } from './links/reader.ts';
import { configMetrics } from './metrics/config.ts';
import { ipcConnectionMetrics } from './metrics/connections.ts';
import { cpgMetrics } from './metrics/cpg.ts';
import { corosyncDaemonMetrics } from './metrics/daemon.ts';
import { networkMetrics } from './metrics/links.ts';
import { quorumMetrics } from './metrics/quorum.ts';
import { rebootLockMetrics } from './metrics/reboot-lock.ts';
import { defineMetricsForStatsMapKeys } from './metrics/stats.ts';
import { votequorumMetrics } from './metrics/votequorum.ts';

/** Provides the metrics and health checks of Corosync, its links, CPG groups and configuration. */
export const corosyncCollector: Collector = {
  name: 'corosync',
  metrics: [
    ...corosyncDaemonMetrics,
    ...ipcConnectionMetrics,
    ...quorumMetrics,
    ...votequorumMetrics,
    ...networkMetrics,
    ...cpgMetrics,
    ...configMetrics,
    ...rebootLockMetrics,
  ],
  corosyncReaders: [createLinkReader, createCpgReader, createConfigDriftReader],
  discoverMetrics: defineMetricsForStatsMapKeys,
  checks: [
    ...availabilityChecks,
    ...blockedChecks,
    ...quorumLossChecks,
    ...stateDirChecks,
    ...quorumProviderChecks,
    ...nodeChecks,
    ...voteChecks,
    ...rebootLockChecks,
    ...duplicateNodeChecks,
    ...dropOutChecks,
    ...linkQualityChecks,
    ...linkChecks,
    ...totemChecks,
    ...linkInterfaceChecks,
    ...cpgChecks,
    ...nodelistChecks,
    ...configDriftChecks,
    ...statsSelectionChecks,
    ...nodeFailureChecks,
  ],
  checkInputs: corosyncCheckInputs,
  listSubjects,
};

/**
 * Lists the node names, link numbers, ring numbers and CPG group names to which an entry under `checks`
 * in exporter.yml can refer.
 */
function listSubjects({
  configuration,
  groups = [],
}: CorosyncState): readonly string[] | undefined {
  return (
    configuration && [
      'collector.stats',
      ...configuration.nodes.flatMap(({ name, links }) => [
        name,
        ...links.map(({ number }) => `${number}`),
      ]),
      ...groups.map(({ name }) => name),
    ]
  );
}
