import type { CorosyncState } from '../../corosync/state.ts';
import { listCheckDefinitionsInModule } from '../../model/check.ts';
import type { Collector } from '../collector.ts';
import { linkCheckInputs } from './checks/inputs.ts';
import * as coreChecks from './checks.ts';
import { configCheckInputs } from './config/check-inputs.ts';
import * as configChecks from './config/checks.ts';
import { createConfigDriftReader } from './config/reader.ts';
import * as cpgChecks from './cpg/checks.ts';
import { createCpgReader } from './cpg/reader.ts';
import * as linkChecks from './links/checks.ts';
import { createLinkReader } from './links/reader.ts';
import { configMetrics } from './metrics/config.ts';
import { ipcConnectionMetrics } from './metrics/connections.ts';
import { cpgMetrics } from './metrics/cpg.ts';
import { corosyncDaemonMetrics } from './metrics/daemon.ts';
import { networkMetrics } from './metrics/links.ts';
import { membershipMetrics } from './metrics/quorum.ts';
import { rebootLockMetrics } from './metrics/reboot-lock.ts';
import { defineMetricsForStatsMapKeys } from './metrics/stats.ts';
import { votequorumMetrics } from './metrics/votequorum.ts';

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
