import { listLikelyCausesFirst } from '../health/evaluate.ts';
import { sortBySeverity } from '../health/severity.ts';
import type { ClusterState } from '../health/state.ts';
import { getProblemKey, type Problem } from '../model/problem.ts';

/**
 * Lists everything that is wrong now, the most severe first, including informational
 * problems. A problem whose alert is firing has the severity of that alert.
 */
export function listDisplayedProblems(state: ClusterState): readonly Problem[] {
  const firing = new Map(
    state.alerts
      .filter((alert) => alert.state === 'firing')
      .map((alert) => [getProblemKey(alert), alert.severity]),
  );
  const problems = state.problems.map((problem) => {
    const severity = firing.get(getProblemKey(problem)) ?? problem.severity;
    return severity === problem.severity ? problem : { ...problem, severity };
  });
  return sortBySeverity(listLikelyCausesFirst(problems));
}
