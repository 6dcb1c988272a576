import * as coreChecks from '../corosync/checks.ts';
import { ipcConnectionMetrics } from '../corosync/metrics/connections.ts';
import { corosyncDaemonMetrics } from '../corosync/metrics/daemon.ts';
import { membershipMetrics } from '../corosync/metrics/membership.ts';
import { rebootLockMetrics } from '../corosync/metrics/reboot-lock.ts';
import { defineMetricsForStatsMapKeys } from '../corosync/metrics/stats.ts';
import { votequorumMetrics } from '../corosync/metrics/votequorum.ts';
import type { CorosyncState } from '../corosync/state.ts';
import { listCheckDefinitionsInModule } from '../model/check.ts';
import type { Collector } from './collector.ts';
import { configCheckInputs } from './config/check-inputs.ts';
import * as configChecks from './config/checks.ts';
import { configMetrics } from './config/metrics.ts';
import { createConfigDriftReader } from './config/reader.ts';
import * as cpgChecks from './cpg/checks.ts';
import { cpgMetrics } from './cpg/metrics.ts';
import { createCpgReader } from './cpg/reader.ts';
import { linkCheckInputs } from './links/check-inputs.ts';
import * as linkChecks from './links/checks.ts';
import { networkMetrics } from './links/metrics.ts';
import { createLinkReader } from './links/reader.ts';

/** Provides the metrics and health checks of Corosync, its links, CPG groups and configuration. */
export const corosyncCollector: Collector = {
  name: 'corosync',
  metrics: [
    ...corosyncDaemonMetrics,
    ...ipcConnectionMetrics,
    ...membershipMetrics,
    ...votequorumMetrics,
    ...networkMetrics,
    ...cpgMetrics,
    ...configMetrics,
    ...rebootLockMetrics,
  ],
  corosyncReaders: [createLinkReader, createCpgReader, createConfigDriftReader],
  discoverMetrics: defineMetricsForStatsMapKeys,
  checks: [coreChecks, linkChecks, cpgChecks, configChecks]
    .flatMap((module) => listCheckDefinitionsInModule(module))
    .sort((a, b) => Number(a.reportsPastEvent ?? 0) - Number(b.reportsPastEvent ?? 0)),
  checkInputs: { ...linkCheckInputs, ...configCheckInputs },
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
