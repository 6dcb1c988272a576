/** A Prometheus alerting rule. */
export interface Rule {
  /** Explains the expression. It is written as a YAML comment above the rule. */
  readonly comment?: string;
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations: {
    readonly summary: string;
    readonly description: string;
    /** The parts of the description, for the template of Alertmanager. */
    readonly cause?: string;
    readonly impact?: string;
    readonly next_step?: string;
    readonly runbook_url: string;
  };
}

/** A group of rules that Prometheus evaluates together. */
export interface RuleGroup {
  readonly name: string;
  readonly interval?: string;
  readonly rules: readonly Rule[];
}

/** Removes the common indentation and the surrounding empty lines of a template literal. */
export function dedent(text: string): string {
  const [, indent = ''] = /^\n( *)/.exec(text) ?? [];
  return text.replaceAll(`\n${indent}`, '\n').trim();
}

/** Puts an expression into parentheses, on indented lines of its own. */
export const nest = (expression: string): string =>
  `(\n${expression.replace(/^/gm, '  ')}\n)`;

/** The age at which a scrape cannot be the latest one of a target that is still scraped. */
export const MAX_SCRAPE_AGE = '65s';

/** How long an alert outlasts the series of its check: two minutes without data, and a scrape interval. */
export const HOLD = '3m';

/**
 * The labels of `corosync_health_check` that do not tell two alerts apart. A rule sets `about` and
 * `problem` itself, so that two releases that word them differently raise one alert.
 */
export const NON_IDENTIFYING_LABELS = 'check, state, about, problem';

/** Selects the last sample of each series within HOLD, so that a failed scrape changes nothing. */
export const selectHeld = (selector: string): string =>
  `last_over_time(${selector}[${HOLD}])`;
