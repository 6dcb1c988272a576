import { getAlertReferenceUrl } from '../../exporter/health/reference-url.ts';
import type { Rule } from './rule.ts';

/** What every alert says. The texts are Go templates. */
interface AlertTexts {
  readonly alert: string;
  readonly summary: string;
  readonly impact: string;
}

/** The annotation `cause` ends after the last whole sentence within this length. */
const MAX_CAUSE_LENGTH = 240;

/**
 * Returns a template that prints `found` for the series with a check's cause and next step. They
 * are in a separate series, so that a new cause does not create a new alert.
 */
function queryCheckInfo(
  matchers: string,
  labels: readonly string[],
  found: string,
  otherwise = '',
): string {
  const equal = labels.map((name) => `${name}=%q`).join(', ');
  const values = labels.map((name) => `$labels.${name}`).join(' ');
  return [
    `{{- with query (printf "corosync_health_check_info{${matchers}, ${equal}}" ${values}) }}`,
    '{{- with . | sortByLabel "instance" | first }}',
    found,
    `{{- end }}${otherwise && `{{ else }}${otherwise}`}{{ end }}`,
  ].join('\n');
}

/** Returns the template for the annotation `cause`, from the checks that `matchers` select. */
export const createShortCauseTemplate = (
  matchers: string,
  labels: readonly string[],
): string =>
  queryCheckInfo(
    matchers,
    labels,
    `{{- with .Labels.cause }}{{ printf "%s. " . | reReplaceAll "^(.{1,${MAX_CAUSE_LENGTH}}[.]) .*" "$1" | reReplaceAll " $" "" }}{{ end }}`,
  );

/** Annotates an alert whose cause and next step come from the check with the same `labels`. */
export function annotateFromCheck(
  { alert, summary, impact }: AlertTexts,
  checkId: string,
  labels: readonly string[],
): Rule['annotations'] {
  const matchers = `check='${checkId}', state='firing'`;
  return {
    summary,
    description: `${impact}\n${queryCheckInfo(
      matchers,
      labels,
      '{{- with .Labels.cause }} Cause: {{ . }}.{{ end }} Next step, on {{ .Labels.instance }}: {{ .Labels.command }}',
      ' Next step: corosync-exporter check',
    )}`,
    cause: createShortCauseTemplate(matchers, labels),
    impact,
    next_step: queryCheckInfo(
      matchers,
      labels,
      '{{- "on" }} {{ .Labels.instance }}: {{ .Labels.command }}',
      'corosync-exporter check',
    ),
    runbook_url: getAlertReferenceUrl(alert),
  };
}

/** Annotates an alert that only Prometheus evaluates. `nextStep` can start with "on NODE: ". */
export const annotate = (
  { alert, summary, impact }: AlertTexts,
  nextStep: string,
): Rule['annotations'] => ({
  summary,
  description: `${impact} Next step${nextStep.startsWith('on ') ? ',' : ':'} ${nextStep}`,
  impact,
  next_step: nextStep,
  runbook_url: getAlertReferenceUrl(alert),
});
