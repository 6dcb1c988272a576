import { sum } from '../cpu-time.ts';
import { getQuantile } from '../measure.ts';
import { table } from '../report.ts';
import { countFailedScrapes, getCpuMs, type Phase } from './phase.ts';

const FIRING_CHECK = /(?<=^corosync_health_check\{check=")\w+(?=".*state="firing")/gm;

/** Formats a row of CPU times, and a row of their ratios to the last one. */
export const formatCpuRows = (name: string, timesMs: readonly number[]): string[][] => [
  [`${name} (ms)`, ...timesMs.map((ms) => ms.toFixed(1))],
  ['ratio', ...timesMs.map((ms) => (ms / Number(timesMs.at(-1))).toFixed(2))],
];

/** Formats the phases of exporters that ran at the same time. ha_cluster_exporter comes last. */
export function formatComparison(title: string, phases: readonly Phase[]): string {
  const row = (name: string, format: (phase: Phase) => string): string[] => [
    name,
    ...phases.map(format),
  ];
  const loads = phases[0]?.loads ?? [];
  const rows = [
    row('CPU of the exporter (ms)', (phase) => phase.exporterCpuMs.toFixed(1)),
    row('CPU of the helper (ms)', (phase) => phase.helperCpuMs.toFixed(1)),
    ...formatCpuRows('CPU of both', phases.map(getCpuMs)),
    row('median scrape (ms)', ({ scrapes }) =>
      getQuantile(
        scrapes.map(({ durationMs }) => durationMs),
        0.5,
      ).toFixed(1),
    ),
    row('failed scrapes', ({ scrapes }) => `${countFailedScrapes(scrapes)}`),
    row('memory of the exporter (MB)', (phase) => phase.exporterMemoryMb.toFixed(1)),
    row('memory of the helper (MB)', (phase) => phase.helperMemoryMb.toFixed(1)),
    row('series', ({ scrapes }) => `${scrapes.at(-1)?.body?.match(/^\w/gm)?.length}`),
    row('predictions in the whole phase', (phase) => phase.predictionCount.toFixed(1)),
    row('scrapes with a failover prediction', ({ scrapes }) => {
      const predicted = scrapes.filter(({ body }) =>
        body?.includes('\npacemaker_failover_ready'),
      );
      return `${predicted.length} of ${scrapes.length}`;
    }),
    row('firing checks', ({ scrapes }) =>
      [...new Set(scrapes.flatMap(({ body }) => body?.match(FIRING_CHECK) ?? []))]
        .toSorted()
        .join(', '),
    ),
  ];
  const header = [
    `${title}, per node and scrape interval`,
    ...phases.map(({ name }) => name),
  ];
  const [mean, highest] = [sum(loads) / loads.length, Math.max(...loads)];
  return `${table(header, rows)}

${loads.length} intervals. The load average was ${mean.toFixed(1)}, and at most ${highest.toFixed(1)}.`;
}
