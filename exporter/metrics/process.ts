import { readdirSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import { collectors, listEnabledCollectors } from '../collectors/index.ts';
import type { ClusterState } from '../health/state.ts';
import type { MetricDefinition } from '../model/metric.ts';
import { version } from '../util/version.ts';

const COLLECTOR_NAMES = collectors.map(({ name }) => name);
/** The parts of the exporter that can fail like a collector. */
const INTERNAL_PARTS = ['health', 'history'];

/** The metrics about the exporter itself: its version, its collectors and its resource use. */
export const processMetrics: readonly MetricDefinition<ClusterState>[] = [
  {
    name: 'corosync_exporter_build_info',
    type: 'gauge',
    help: 'The versions of the exporter and of Node.js. Always 1.',
    labelNames: ['version', 'node_version'],
    read: () => [[{ version, node_version: process.versions.node }, 1]],
  },
  {
    name: 'corosync_exporter_simulated',
    type: 'gauge',
    help: '1 if the metrics describe the simulated cluster of --demo, else 0.',
    read: ({ simulated }) => simulated,
  },
  {
    name: 'corosync_exporter_collector_success',
    type: 'gauge',
    help: '1 if the collector ran without an internal error, else 0; history is also 0 while its file cannot be written.',
    labelNames: ['collector'],
    labelValues: { collector: [...COLLECTOR_NAMES, ...INTERNAL_PARTS] },
    read: ({ collectorErrors, settings }) =>
      [
        ...listEnabledCollectors(settings.disabledCollectors).map(({ name }) => name),
        ...INTERNAL_PARTS,
      ].map((name) => [{ collector: name }, !(name in collectorErrors)]),
  },
  {
    name: 'corosync_exporter_collector_duration_seconds',
    type: 'gauge',
    help: 'Time that the collector took to read its component, in seconds.',
    labelNames: ['collector'],
    labelValues: { collector: COLLECTOR_NAMES },
    read: ({ collectorSeconds, settings }) =>
      Object.entries(collectorSeconds)
        .filter(([name]) => !settings.disabledCollectors?.includes(name))
        .map(([collector, seconds]) => [{ collector }, seconds]),
  },
  {
    name: 'nodejs_heap_size_total_bytes',
    type: 'gauge',
    help: 'Size of the JavaScript heap of the exporter, in bytes.',
    read: () => getHeapStatistics().total_heap_size,
  },
  {
    name: 'nodejs_heap_size_used_bytes',
    type: 'gauge',
    help: 'Used part of the JavaScript heap of the exporter, in bytes.',
    read: () => getHeapStatistics().used_heap_size,
  },
  {
    name: 'process_cpu_seconds_total',
    type: 'counter',
    help: 'User and system CPU time of the exporter, in seconds.',
    read: () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1e6;
    },
  },
  {
    name: 'process_resident_memory_bytes',
    type: 'gauge',
    help: 'Resident memory of the exporter, in bytes.',
    read: () => process.memoryUsage.rss(),
  },
  {
    name: 'process_start_time_seconds',
    type: 'gauge',
    help: 'Start time of the exporter, in seconds since the Unix epoch.',
    read: () => performance.timeOrigin / 1000,
  },
  {
    name: 'process_open_fds',
    type: 'gauge',
    help: 'Number of open file descriptors of the exporter.',
    read: () => readdirSync('/proc/self/fd').length,
  },
];
