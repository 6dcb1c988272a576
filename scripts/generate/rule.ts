import { readFileSync } from 'node:fs';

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
    readonly runbook_url: string;
  };
}

/** A group of rules that Prometheus evaluates together. */
export interface RuleGroup {
  readonly name: string;
  readonly interval?: string;
  readonly rules: readonly Rule[];
}

const { homepage } = JSON.parse(readFileSync('package.json', 'utf8'));

/** The public address of the directory docs/. */
export const DOCS_URL = `${homepage}/blob/main/docs`;

/** Returns the address of an alert's entry in the alert reference. */
export const getRunbookUrl = (alert: string): string =>
  `${DOCS_URL}/alerts.md#${alert.toLowerCase()}`;

/** Removes the common indentation and the surrounding empty lines of a template literal. */
export function dedent(text: string): string {
  const [, indent = ''] = /^\n( *)/.exec(text) ?? [];
  return text.replaceAll(`\n${indent}`, '\n').trim();
}
