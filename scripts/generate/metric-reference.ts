import { readFileSync } from 'node:fs';
import { collectors } from '../../exporter/collectors/index.ts';
import { exporterMetrics } from '../../exporter/metrics/exposition.ts';
import type { MetricDescriptor } from '../../exporter/metrics/registry.ts';
import { groupBy } from '../../exporter/util/group-by.ts';

/** Every declared metric, in the order of /metrics. */
export const allMetrics: readonly MetricDescriptor[] = [
  ...[...collectors].reverse().flatMap(({ metrics }) => metrics),
  ...exporterMetrics,
];

/** The headings of docs/metrics.md, with the names of their metrics. The first match counts. */
const SECTIONS: Readonly<Record<string, RegExp>> = {
  Quorum: /^corosync_(quorum|votequorum|qdevice)_/,
  Membership: /^corosync_(membership|node|sync)_/,
  Dispatch: /^corosync_(dispatch|library_|call_)/,
  'The Corosync daemon': /^corosync_(up$|down_|blocked_|state_dir_|scheduling_)/,
  'Links and the token': /^corosync_(link|ring|totem)_/,
  'CPG groups': /^corosync_(cpg|exporter_sent|exporter_send)_/,
  Configuration: /^corosync_(config|cluster)_/,
  Pacemaker: /^(pacemaker|sbd)_/,
  'Proxmox VE': /^(proxmox_|corosync_standalone$)/,
  DRBD: /^drbd_/,
  'Health checks': /^corosync_(health_|exporter_(problem|alert)$)/,
  'The exporter': /^(corosync_exporter|nodejs|process)_/,
};

const TABLE_HEADER = '| metric | type | meaning |\n|---|---|---|\n';

/** Returns docs/metrics.md with a current table in each section. The rest of the page is kept. */
export function renderMetricReference(): string {
  let page = readFileSync('docs/metrics.md', 'utf8');
  for (const [heading, metrics] of groupBy(allMetrics, findHeading)) {
    const table = TABLE_HEADER + metrics.map(formatRow).join('');
    const oldTable = new RegExp(`(?<=^## ${heading}\n\n)(\\|.*\n)+`, 'm');
    page = oldTable.test(page)
      ? page.replace(oldTable, () => table)
      : `${page}\n## ${heading}\n\n${table}`;
  }
  return page;
}

const findHeading = ({ name }: MetricDescriptor): string =>
  Object.entries(SECTIONS).find(([, pattern]) => pattern.test(name))?.[0] ??
  'Other metrics';

function formatRow({
  name,
  type,
  help,
  labelNames = [],
  labelValues = {},
}: MetricDescriptor): string {
  const labels = labelNames.length > 0 ? `{${labelNames.join(', ')}}` : '';
  const valueLists = Object.entries(labelValues).map(
    ([label, values]) =>
      `**${label}:** ${values.map((value) => `\`${value}\``).join(', ')}`,
  );
  return `| \`${name}${labels}\` | ${type} | ${[help, ...valueLists].join('<br>')} |\n`;
}
