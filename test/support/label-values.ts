import { readFileSync } from 'node:fs';

/** The labels whose values come from the cluster, are free text, or have a page of their own. */
const OPEN_LABELS =
  `node node_id link ring group resource guest volume device by name value call
  cluster_name transport crypto_cipher crypto_hash version node_version about problem`.split(
    /\s+/,
  );

/** Whether docs/metrics.md must list the values of a label. That is the default for a new one. */
export function hasFixedValues(metric: string, label: string): boolean {
  if (metric.startsWith('corosync_health_check'))
    return ['state', 'severity'].includes(label);
  const isExitReason = metric.startsWith('pacemaker_') && label === 'reason';
  return !isExitReason && !OPEN_LABELS.includes(label);
}

const rows = readFileSync('docs/metrics.md', 'utf8').split('\n');

/** Returns the values that docs/metrics.md lists for a label. */
export function readDocumentedValues(metric: string, label: string): string[] {
  const row = rows.find((each) => each.startsWith(`| \`${metric}{`));
  const list =
    row?.split('<br>').find((each) => each.startsWith(`**${label}:**`)) ?? '';
  return Array.from(list.matchAll(/`(.+?)`/g), ([, value = '']) => value);
}

/** Lists the values of fixed sets in the lines of /metrics that docs/metrics.md lacks. */
export const findUndocumentedValues = (lines: readonly string[]): string[] =>
  lines.flatMap((line) => {
    const [metric] = /^(?!ha_cluster_)\w+/.exec(line) ?? [];
    if (metric === undefined) return [];
    return [...line.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)]
      .filter(
        ([, label = '', value = '']) =>
          hasFixedValues(metric, label) &&
          !readDocumentedValues(metric, label).includes(value),
      )
      .map(([pair]) => `${metric}{${pair}}`);
  });
