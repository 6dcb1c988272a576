import { parseLegacyOverrideKey } from '../compat/phrases.ts';
import { allChecks, PROMETHEUS_ONLY_ALERTS } from '../health/catalog.ts';
import type { AlertDelayOverride, CheckResultSelector } from '../health/overrides.ts';
import { parseDurationMs } from './duration.ts';
import type { YamlSetting } from './yaml.ts';

/**
 * The sections of exporter.yml in which the operator changes alert delays or mutes health
 * checks. `problems` is the name in release 0.6.0.
 */
const SECTIONS: readonly string[] = ['checks', 'problems'];

/** Whether a setting belongs to the section `checks` or `problems`. */
export const isCheckOverrideSetting = ({ key }: YamlSetting): boolean =>
  SECTIONS.includes(key.split('.')[0] ?? '');

/**
 * Parses one line of exporter.yml that changes an alert delay, such as
 * `PacemakerResourceStarting db: 20m`. The node or resource name can also be a nested key,
 * and the key can be an English problem description of release 0.6.0, such as `node3 is in
 * standby`. Throws a ConfigError if the line is invalid.
 */
export function parseCheckDelayOverrides({
  key: path,
  value,
  error,
}: YamlSetting): AlertDelayOverride[] {
  if (value === undefined) return [];
  const key = path.replace(/^[^.]*\.?/, '');
  const [, checkId = '', subject] = /^(\w+)(?:[ .]\s*(.+))?$/s.exec(key) ?? [];
  const selectors = allChecks.some(({ id }) => id === checkId)
    ? [{ checkId, subject } satisfies CheckResultSelector]
    : parseLegacyOverrideKey(key);
  if (selectors.length === 0) throw error(explainUnknownCheck(checkId));
  if (subject !== undefined && isClusterWide(checkId))
    throw error(
      `this check concerns the whole cluster. Write ${checkId} without a name`,
    );
  const forSeconds = value === 'never' ? Infinity : parseDurationMs(`${value}`) / 1000;
  if (Number.isNaN(forSeconds))
    throw error(`write a duration such as 20m, or never, not ${JSON.stringify(value)}`);
  return selectors.map((selector) => ({ key, selector, forSeconds }));
}

function isClusterWide(checkId: string): boolean {
  const variants = allChecks.filter(({ id }) => id === checkId);
  return variants.length > 0 && variants.every(({ labels }) => labels.length === 0);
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
