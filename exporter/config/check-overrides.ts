import { allChecks, PROMETHEUS_ONLY_ALERTS } from '../health/catalog.ts';
import type { AlertDelayOverride } from '../health/overrides.ts';
import { parseDurationMs } from './duration.ts';
import type { YamlSetting } from './yaml.ts';

/**
 * Parses one line of exporter.yml that changes an alert delay, such as
 * `PacemakerResourceStarting db: 20m`. The node or resource name can also be a nested key.
 * Throws a ConfigError if the line is invalid.
 */
export function parseCheckDelayOverrides({
  key: path,
  value,
  error,
}: YamlSetting): AlertDelayOverride[] {
  if (value === undefined) return [];
  const key = path.replace(/^[^.]*\.?/, '');
  const [, checkId = '', subject] = /^(\w+)(?:[ .]\s*(.+))?$/s.exec(key) ?? [];
  if (!allChecks.some(({ id }) => id === checkId))
    throw error(explainUnknownCheck(checkId));
  if (subject !== undefined && isClusterWide(checkId))
    throw error(
      `this check concerns the whole cluster. Write ${checkId} without a name`,
    );
  const forSeconds = value === 'never' ? Infinity : parseDurationMs(`${value}`) / 1000;
  if (Number.isNaN(forSeconds))
    throw error(`write a duration such as 20m, or never, not ${JSON.stringify(value)}`);
  return [{ key, selector: { checkId, subject }, forSeconds }];
}

function isClusterWide(checkId: string): boolean {
  const variants = allChecks.filter(({ id }) => id === checkId);
  return variants.every(({ labels }) => labels.length === 0);
}

function explainUnknownCheck(name: string): string {
  const isSimilar = (id: string): boolean => id.toLowerCase() === name.toLowerCase();
  if (isSimilar('CorosyncQuorumLost'))
    return 'this alert takes its delay from another check. Write CorosyncNodeWithoutQuorum, which changes both alerts. To mute only this alert, use Alertmanager';
  if (PROMETHEUS_ONLY_ALERTS.some(isSimilar))
    return 'Prometheus evaluates this alert, not the exporter. Silence or route it in Alertmanager';
  const similar = allChecks.find(({ id }) => isSimilar(id));
  if (similar) return `unknown check. Write ${similar.id}`;
  return 'unknown check. Use the ID that corosync-exporter check prints, as in "PacemakerUnattended node3: never"';
}
