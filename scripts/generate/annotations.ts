import { getAlertReferenceUrl } from '../../exporter/health/reference-url.ts';
import { HOLD, type Rule } from './rule.ts';

/** What every alert says. The texts are Go templates. */
interface AlertTexts {
  readonly alert: string;
  readonly summary: string;
  readonly impact: string;
}

/** The start of every summary. The targets of a single cluster need no label `cluster`. */
export const CLUSTER_PREFIX = '{{ with $labels.cluster }}{{ . }}: {{ end }}';

/** The annotation `cause` ends after the last whole sentence within this length. */
const MAX_CAUSE_LENGTH = 240;

/** Which series of `corosync_health_check_info` explain an alert. */
export interface CheckInfoSelector {
  readonly matchers: string;
  /** The labels whose values must be those of the alert. */
  readonly labels: readonly string[];
  /** Whether the alert outlasts these series, and then keeps their last texts. */
  readonly isHeld?: boolean;
  /** A further matcher for the series to use if several nodes have one. */
  readonly preferred?: string | undefined;
}

/**
 * Returns a template that prints `found` for the series with a check's cause and next step. They
 * are in a separate series, so that a new cause does not create a new alert.
 */
function queryCheckInfo(
  { matchers, labels, isHeld, preferred }: CheckInfoSelector,
  found: string,
  otherwise = '',
): string {
  const equal = labels.map((name) => `${name}=%q`).join(', ');
  const values = labels.map((name) => `$labels.${name}`).join(' ');
  const series = `printf "corosync_health_check_info{${matchers}, ${equal}}" ${values}`;
  const choices = [
    ...(preferred ? [`(%[1]s and corosync_health_check_info{${preferred}})`] : []),
    '%[1]s',
    ...(isHeld ? [`last_over_time(%[1]s[${HOLD}])`] : []),
  ];
  return [
    `{{- with query (${series} | printf "${choices.join(' or on () ')}") }}`,
    '{{- with . | sortByLabel "instance" | first }}',
    found,
    `{{- end }}${otherwise && `{{ else }}${otherwise}`}{{ end }}`,
  ].join('\n');
}

/** Returns the template for the annotation `cause`, from the selected checks. */
export const createShortCauseTemplate = (selector: CheckInfoSelector): string =>
  queryCheckInfo(
    selector,
    `{{- with .Labels.cause }}{{ printf "%s. " . | reReplaceAll "^(.{1,${MAX_CAUSE_LENGTH}}[.]) .*" "$1" | reReplaceAll " $" "" }}{{ end }}`,
  );

/** Annotates an alert whose cause and next step come from the check with the same `labels`. */
export function annotateFromCheck(
  { alert, summary, impact }: AlertTexts,
  checkId: string,
  labels: readonly string[],
  {
    states = 'firing',
    preferred,
  }: { readonly states?: string; readonly preferred?: string } = {},
): Rule['annotations'] {
  const selector = {
    matchers: `check='${checkId}', state=~'${states}'`,
    labels,
    isHeld: true,
    preferred,
  };
  return {
    summary,
    description: `${impact}\n${queryCheckInfo(
      selector,
      '{{- with .Labels.cause }} Cause: {{ . }}.{{ end }} Next step, on {{ .Labels.instance }}: {{ .Labels.command }}',
      ' Next step: corosync-exporter check',
    )}`,
    cause: createShortCauseTemplate(selector),
    impact,
    next_step: queryCheckInfo(
      selector,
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
