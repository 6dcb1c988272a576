import { getAlertReferenceUrl } from '../../exporter/health/reference-url.ts';
import { CLUSTER_ALERTS } from './cluster-alerts.ts';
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

/**
 * Returns labels of the alert as arguments of a template function. In the vmalert of Debian 12, an
 * absent label is nil and not empty. That breaks a query, and vmalert then drops the alert.
 */
export const formatLabelArguments = (names: readonly string[]): string =>
  names.map((name) => `(or $labels.${name} "")`).join(' ');

/** Which series of `corosync_health_check_info` explain an alert. */
export interface CheckInfoSelector {
  readonly matchers: string;
  /** The labels whose values must be those of the alert. */
  readonly labels: readonly string[];
  /** Whether the alert outlasts these series, and then keeps their last texts. */
  readonly isHeld?: boolean;
  /** A metric that selects the node to quote, if several have such a series. */
  readonly preferred?: string | undefined;
}

/**
 * Returns a template that prints `found` for the series with a check's cause and next step. They
 * are in a separate series, so that a new cause does not create a new alert.
 */
export function queryCheckInfo(
  { matchers, labels, isHeld, preferred }: CheckInfoSelector,
  found: string,
  otherwise = '',
): string {
  const equal = labels.map((name) => `${name}=%q`).join(', ');
  const values = formatLabelArguments(labels);
  const series = `printf "corosync_health_check_info{${matchers}, ${equal}}" ${values}`;
  const choices = [
    ...(preferred ? [`(%[1]s and on (cluster, instance) ${preferred})`] : []),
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

/** The template action that prints the first sentences of the cause in `.`. */
export const SHORTEN_CAUSE = `{{ printf "%s. " . | reReplaceAll "^(.{1,${MAX_CAUSE_LENGTH}}[.]) .*" "$1" | reReplaceAll " $" "" }}`;

/** The templates that print a cause. */
export interface CauseTemplates {
  /** For the annotation `cause`. */
  readonly short: string;
  /** For the description. It prints " Cause: " too, or nothing. */
  readonly full: string;
}

interface CheckAnnotationOptions {
  readonly states?: string;
  readonly preferred?: string;
  /** Creates the cause, if it is more than that of the selected series. */
  readonly createCause?: (selector: CheckInfoSelector) => CauseTemplates;
}

/** Annotates an alert whose cause and next step come from the check with the same `labels`. */
export function annotateFromCheck(
  { alert, summary, impact }: AlertTexts,
  checkId: string,
  labels: readonly string[],
  { states = 'firing', preferred, createCause }: CheckAnnotationOptions = {},
): Rule['annotations'] {
  const selector = {
    matchers: `check='${checkId}', state=~'${states}'`,
    labels,
    isHeld: true,
    preferred,
  };
  const cause = createCause?.(selector);
  const describeNextStep = (before: string): string =>
    queryCheckInfo(
      selector,
      `${before} Next step, on {{ .Labels.instance }}: {{ .Labels.command }}`,
      ' Next step: corosync-exporter check',
    );
  return {
    summary,
    description: cause
      ? `${impact}\n${cause.full}\n${describeNextStep('{{- "" }}')}`
      : `${impact}\n${describeNextStep('{{- with .Labels.cause }} Cause: {{ . }}.{{ end }}')}`,
    cause:
      cause?.short ??
      queryCheckInfo(selector, `{{- with .Labels.cause }}${SHORTEN_CAUSE}{{ end }}`),
    impact,
    next_step: queryCheckInfo(
      selector,
      '{{- "on" }} {{ .Labels.instance }}: {{ .Labels.command }}',
      'corosync-exporter check',
    ),
    runbook_url: getAlertReferenceUrl(alert),
  };
}

/** Returns the texts of an alert about a whole cluster. */
export const describeClusterAlert = (
  alert: keyof typeof CLUSTER_ALERTS,
): AlertTexts & { readonly nextStep: string } => ({
  ...CLUSTER_ALERTS[alert],
  alert,
  summary: `${CLUSTER_PREFIX}${CLUSTER_ALERTS[alert].summary}`,
});

/** Annotates an alert that only Prometheus evaluates. `nextStep` can start with "on NODE: ". */
export const annotate = (
  { alert, summary, impact, nextStep }: AlertTexts & { readonly nextStep: string },
  cause?: CauseTemplates,
): Rule['annotations'] => ({
  summary,
  description: `${impact}${cause ? `\n${cause.full}` : ''} Next step${nextStep.startsWith('on ') ? ',' : ':'} ${nextStep}`,
  ...(cause && { cause: cause.short }),
  impact,
  next_step: nextStep,
  runbook_url: getAlertReferenceUrl(alert),
});
