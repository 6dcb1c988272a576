import { getQuantile } from '../measure.ts';
import { table } from '../report.ts';
import type { Phase } from './phase.ts';

const FIRING_CHECK = /(?<=^corosync_health_check\{check=")\w+(?=".*state="firing")/gm;

/** Formats the phases of both exporters. `baseline` is the same phase without exporters. */
export function formatComparison(
  title: string,
  own: Phase,
  other: Phase,
  baseline?: Phase,
): string {
  const row = (
    name: string,
    format: (phase: Phase) => string,
    ratio = '',
  ): string[] => [name, format(own), format(other), ratio];
  const compare = (name: string, read: (phase: Phase) => number): string[] =>
    row(name, (phase) => read(phase).toFixed(1), (read(own) / read(other)).toFixed(2));
  const rows = [
    row('CPU of the exporter (ms)', (phase) => phase.exporterCpuMs.toFixed(1)),
    row('CPU of the helper (ms)', (phase) => phase.helperCpuMs.toFixed(1)),
    compare('CPU of both (ms)', getProcessesCpuMs),
  ];
  if (baseline) {
    const noiseMs = baseline.daemonRangeMs;
    // Noise must not lower the total.
    const getAddedMs = (phase: Phase): number =>
      Math.max(0, phase.daemonCpuMs - baseline.daemonCpuMs);
    rows.push(
      row(
        `CPU added to the daemons' ${baseline.daemonCpuMs.toFixed(0)} (ms)`,
        (phase) =>
          getAddedMs(phase) > noiseMs
            ? getAddedMs(phase).toFixed(1)
            : `below the noise of ${noiseMs.toFixed(1)}`,
      ),
      compare(
        'CPU in total (ms)',
        (phase) => getProcessesCpuMs(phase) + getAddedMs(phase),
      ),
      row('bytes on the ring, against no exporters', (phase) =>
        (phase.sentBytes / baseline.sentBytes).toFixed(2),
      ),
    );
  }
  rows.push(
    compare('median scrape (ms)', ({ scrapes }) =>
      getQuantile(
        scrapes.map(({ durationMs }) => durationMs),
        0.5,
      ),
    ),
    compare('memory of the exporter (MB)', (phase) => phase.exporterMemoryMb),
    row('memory of the helper (MB)', (phase) => phase.helperMemoryMb.toFixed(1)),
    row('series', ({ scrapes }) => `${scrapes.at(-1)?.body?.match(/^\w/gm)?.length}`),
    row('scrapes with a failover prediction', ({ scrapes }) => {
      const predicted = scrapes.filter(({ body }) =>
        body?.includes('\npacemaker_failover_ready'),
      );
      return `${predicted.length} of ${scrapes.length}`;
    }),
    row('firing checks', ({ scrapes }) =>
      [...new Set(scrapes.flatMap(({ body }) => body?.match(FIRING_CHECK) ?? []))].join(
        ', ',
      ),
    ),
  );
  return table(
    [
      `${title}, per node and scrape interval`,
      'corosync-exporter',
      'ha_cluster_exporter',
      'ratio',
    ],
    rows,
  );
}

const getProcessesCpuMs = (phase: Phase): number =>
  phase.exporterCpuMs + phase.helperCpuMs;
