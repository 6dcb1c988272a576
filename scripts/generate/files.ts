import { renderAlertReference } from './alert-reference.ts';
import { renderBashCompletion } from './bash-completion.ts';
import { renderManPage } from './man-page.ts';
import { renderMetricReference } from './metric-reference.ts';
import { renderNotificationTemplate } from './notification-template.ts';
import {
  renderPrometheusRule,
  renderRuleFile,
  renderTestRuleFile,
} from './rule-files.ts';

/** The files that are generated from the declarations of checks, metrics and commands, by their path. */
export const generatedFiles: Readonly<Record<string, () => string>> = {
  'config/alerts.yml': renderRuleFile,
  'config/corosync.tmpl': renderNotificationTemplate,
  'config/prometheus-rule.yml': renderPrometheusRule,
  'config/test-alert.yml': renderTestRuleFile,
  'docs/alerts.md': renderAlertReference,
  'docs/metrics.md': renderMetricReference,
  'packaging/corosync-exporter.1': renderManPage,
  'packaging/corosync-exporter.bash': renderBashCompletion,
};
