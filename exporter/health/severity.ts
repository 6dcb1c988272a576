import type { CheckDefinition, Severity } from '../model/check.ts';
import type { Problem } from '../model/problem.ts';

const SEVERITY_ORDER: readonly Severity[] = ['critical', 'warning', 'unknown', 'info'];

/** Sorts problems by severity, the worst first. The order within a severity is kept. */
export const sortBySeverity = <T extends Pick<Problem, 'severity'>>(
  problems: readonly T[],
): T[] =>
  // concat() copies a large list much faster than flatMap().
  ([] as T[]).concat(
    ...SEVERITY_ORDER.map((severity) =>
      problems.filter((problem) => problem.severity === severity),
    ),
  );

/**
 * Returns the severity of a check's alert in Prometheus. An informational check fires only
 * if exporter.yml gives it a delay, and is a warning then.
 */
export const getPrometheusAlertSeverity = ({ severity }: CheckDefinition): Severity =>
  severity === 'info' ? 'warning' : severity;

/**
 * Returns the severity that the status page and the `check` command show for a health check
 * once its alert fires.
 */
export const getDisplayedFiringSeverity = (check: CheckDefinition): Severity =>
  check.statusSeverity ?? getPrometheusAlertSeverity(check);
