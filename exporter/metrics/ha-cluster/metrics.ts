import type { ClusterState } from '../../health/state.ts';
import type { MetricDefinition } from '../../model/metric.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import { corosyncSubsystem } from './corosync.ts';
import { createDrbdSubsystem } from './drbd.ts';
import { pacemakerSubsystem } from './pacemaker.ts';
import { sbdSubsystem } from './sbd.ts';
import type { Subsystem } from './subsystem.ts';

/** Creates the metrics of ha_cluster_exporter. docs/migration.md lists the differences. */
export function createHaClusterMetrics(
  drbdStatusFile = '/run/corosync-exporter/drbd',
): readonly MetricDefinition<ClusterState>[] {
  const subsystems = [
    corosyncSubsystem,
    pacemakerSubsystem,
    sbdSubsystem,
    createDrbdSubsystem(drbdStatusFile),
  ].map((each): Subsystem => ({ ...each, read: memoizeByObjectIdentity(each.read) }));
  const listExpected = (state: ClusterState): readonly Subsystem[] =>
    subsystems.filter(
      ({ collector, isExpected }) =>
        isExpected(state) && !state.settings.disabledCollectors?.includes(collector),
    );
  return [
    ...subsystems.flatMap(defineMetrics),
    {
      name: 'ha_cluster_scrape_success',
      type: 'gauge',
      help: '1 if the series of the component are available, else 0.',
      labelNames: ['collector'],
      read: (state) =>
        listExpected(state).map(({ name, read }) => [
          { collector: name },
          read(state) !== undefined,
        ]),
    },
    {
      name: 'ha_cluster_scrape_duration_seconds',
      type: 'gauge',
      help: 'Time that reading the component took, in seconds.',
      labelNames: ['collector'],
      read: (state) =>
        listExpected(state).map(({ name, collector }) => [
          { collector: name },
          state.collectorSeconds[collector],
        ]),
    },
  ];
}

const defineMetrics = (subsystem: Subsystem): MetricDefinition<ClusterState>[] =>
  Object.entries(subsystem.metrics).map(([name, metric]) => ({
    name: `ha_cluster_${subsystem.name}_${name}`,
    type: 'gauge',
    ...metric,
    read: (state) => subsystem.read(state)?.get(name),
  }));
