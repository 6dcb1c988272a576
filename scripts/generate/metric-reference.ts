import { readFileSync } from 'node:fs';
import { collectors } from '../../exporter/collectors/index.ts';
import { exporterMetrics } from '../../exporter/metrics/exposition.ts';
import type { MetricDescriptor } from '../../exporter/metrics/registry.ts';

/** Every declared metric, in the order of /metrics. */
export const allMetrics: readonly MetricDescriptor[] = [
  ...[...collectors].reverse().flatMap(({ metrics }) => metrics),
  ...exporterMetrics,
];

/** Returns docs/metrics.md with a current table of metrics. The rest of the page is kept. */
export function renderMetricReference(): string {
  const rows = allMetrics.map(({ name, type, help, labelNames = [] }) => {
    const labels = labelNames.length > 0 ? `{${labelNames.join(', ')}}` : '';
    return `| \`${name}${labels}\` | ${type} | ${help} |\n`;
  });
  return readFileSync('docs/metrics.md', 'utf8').replace(
    /(^\| metric \| type \| meaning \|\n.*\n)(?:\|.*\n)*/m,
    (_, header: string) => header + rows.join(''),
  );
}
