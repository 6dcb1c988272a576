import { readFileSync } from 'node:fs';
import { PROMETHEUS_ONLY_ALERTS } from '../../exporter/health/catalog.ts';
import { type Alert, formatAlertName } from '../lab/prometheus.ts';

/** Returns the ID of the health check that raises an alert, or undefined if there is none. */
export function findCheckId(alertname: string): string | undefined {
  if (alertname === 'CorosyncQuorumLost') return 'CorosyncNodeWithoutQuorum';
  return PROMETHEUS_ONLY_ALERTS.some((name) => name === alertname)
    ? undefined
    : alertname;
}

/** Lists what is missing from the text of an alert that a health check has raised. */
export function findTextDefects(alert: Alert): string[] {
  const { alertname = '', cluster } = alert.labels;
  if (findCheckId(alertname) === undefined) return [];
  const { summary = '', description = '', runbook_url: link = '' } = alert.annotations;
  const reference = readFileSync('docs/alerts.md', 'utf8');
  const parts = {
    'a summary': new RegExp(`^${cluster}: \\S`).test(summary),
    'an impact': /^(?!\s*(Cause:|Next step))\S.*?\./.test(description),
    'a cause': / Cause: \S/.test(description),
    'a next step': / Next step, on \S+: \S/.test(description),
    'a link to its entry in the alert reference':
      new RegExp(`/docs/alerts(\\.md)?#${alertname.toLowerCase()}$`).test(link) &&
      new RegExp(`^#+ ${alertname}$`, 'm').test(reference),
    'a value in its text': !/<no value>|<error|\bundefined\b|\bNaN\b/.test(
      summary + description,
    ),
  };
  return Object.entries(parts)
    .filter(([, isPresent]) => !isPresent)
    .map(([part]) => `${formatAlertName(alert)} lacks ${part}`);
}

/** Formats an alert as an operator sees it: name and severity, summary, description and link. */
export function formatAlertText({ labels, annotations }: Alert): string {
  return [
    `[${labels.severity}] ${labels.alertname}`,
    annotations.summary,
    annotations.description,
    annotations.runbook_url,
  ].join('\n');
}
