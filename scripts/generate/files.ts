import { renderAlertReference } from './alert-reference.ts';
import { renderPhraseIndex } from './legacy-phrase-index.ts';
import { renderMetricReference } from './metric-reference.ts';
import { renderPrometheusRule, renderRuleFile } from './rule-files.ts';

/** The files that are generated from the check and metric declarations, by their path. */
export const generatedFiles: Readonly<Record<string, () => string>> = {
  'config/alerts.yml': renderRuleFile,
  'config/prometheus-rule.yml': renderPrometheusRule,
  'docs/alerts.md': renderAlertReference,
  'docs/metrics.md': renderMetricReference,
  'docs/problems.md': renderPhraseIndex,
};
