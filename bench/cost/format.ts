import { table } from '../report.ts';
import type { Measurement, Usage } from './phase.ts';

/** The results of all phases on one cluster. */
export interface ClusterResult {
  /** Before and after the phase of this exporter. */
  readonly withoutExporters: readonly [Usage, Usage];
  readonly own: Measurement;
  readonly metricsOnly: Measurement;
  readonly competitor: Measurement;
  readonly earlier: Measurement | undefined;
  /** CPU time of pacemaker-status after a node went into standby. Undefined without Pacemaker. */
  readonly standbyCpuMs: number | undefined;
}

const formatPercent = (value: number, reference: number): string =>
  reference > 0 ? `${Math.round((100 * value) / reference)} %` : 'an unknown share';

/** Formats the section of one cluster: a summary, and a table with a column per phase. */
export function formatClusterResult(result: ClusterResult): string[] {
  const { withoutExporters, own, metricsOnly, competitor, earlier, standbyCpuMs } =
    result;
  const columns = [own, metricsOnly, competitor, ...(earlier ? [earlier] : [])];
  const [before, after] = withoutExporters;
  const getBaseline = (key: keyof Usage): number => (before[key] + after[key]) / 2;
  const getAddedCpuMs = ({ usage }: Measurement): number =>
    usage.corosyncCpuMs - getBaseline('corosyncCpuMs');
  const getTotalCpuMs = (column: Measurement): number =>
    getAddedCpuMs(column) + column.usage.exporterCpuMs + column.usage.helperCpuMs;

  const clusterRow = (label: string, key: keyof Usage, digits = 1): string[] => [
    label,
    getBaseline(key).toFixed(digits),
    ...columns.map(({ usage }) => usage[key].toFixed(digits)),
  ];
  const exporterRow = (
    label: string,
    getValue: (column: Measurement) => number,
    digits = 1,
  ): string[] => [
    label,
    '',
    ...columns.map((column) => getValue(column).toFixed(digits)),
  ];
  const helperRows =
    standbyCpuMs === undefined
      ? []
      : [exporterRow('pacemaker-status: CPU (ms)', ({ usage }) => usage.helperCpuMs)];
  const rows = [
    clusterRow('Corosync: CPU (ms)', 'corosyncCpuMs'),
    clusterRow('Corosync: CPU of the main thread (ms)', 'corosyncMainThreadCpuMs'),
    exporterRow('Corosync: added CPU (ms)', getAddedCpuMs),
    clusterRow('Corosync: token rotations', 'tokenRotations'),
    clusterRow('Corosync: bytes sent', 'sentBytes', 0),
    exporterRow('exporter: CPU (ms)', ({ usage }) => usage.exporterCpuMs),
    exporterRow(
      'exporter: CPU of the main thread (ms)',
      ({ usage }) => usage.mainThreadCpuMs,
    ),
    ...helperRows,
    exporterRow('total added CPU (ms)', getTotalCpuMs),
    exporterRow('exporter: memory (MB)', ({ memoryMb }) => memoryMb, 0),
    exporterRow('scrape: median (ms)', ({ medianMs }) => medianMs),
    exporterRow('scrape: series', ({ burst }) => burst.series, 0),
    exporterRow('burst: median (ms)', ({ burst }) => burst.medianMs),
    exporterRow('burst: 90th percentile (ms)', ({ burst }) => burst.p90Ms),
    exporterRow('burst: CPU per scrape (ms)', ({ burst }) => burst.cpuMs),
  ];

  const addedShare = formatPercent(getAddedCpuMs(own), getAddedCpuMs(competitor));
  const totalShare = formatPercent(getTotalCpuMs(own), getTotalCpuMs(competitor));
  const speedup = (competitor.burst.medianMs / own.burst.medianMs).toFixed(1);
  return [
    `Inside each Corosync, corosync-exporter adds ${addedShare} of the CPU time that ha_cluster_exporter adds. With the exporters' own processes, it needs ${totalShare}. Its back-to-back scrapes are ${speedup} times as fast.`,
    table(
      ['per node and 15 s', 'no exporters', ...columns.map(({ name }) => name)],
      rows,
    ),
    `Without exporters, Corosync used ${before.corosyncCpuMs.toFixed(1)} ms before the phase of corosync-exporter, and ${after.corosyncCpuMs.toFixed(1)} ms after it.`,
    ...(standbyCpuMs === undefined
      ? []
      : [
          `The cluster did not change during these phases, and the prediction that pacemaker-status repeats every ten minutes is not included. In the minute after node2 went into standby, pacemaker-status used ${Math.round(standbyCpuMs)} ms of CPU time on an average node.`,
        ]),
  ];
}
