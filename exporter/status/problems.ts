import { listLikelyCausesFirst } from '../health/evaluate.ts';
import { listAllNamesOfNode } from '../health/resource-managers.ts';
import { sortBySeverity } from '../health/severity.ts';
import type { ClusterState } from '../health/state.ts';
import { getProblemKey, needsOperatorAction, type Problem } from '../model/problem.ts';
import { removeSshToLocalNode } from './local-commands.ts';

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

/**
 * Lists the current problems for `check`, `doctor` and `status`. If this process has not
 * joined the exporters' CPG group, it cannot receive failover predictions from other nodes,
 * so their absence is not listed as a problem.
 */
export function listCurrentProblems(state: ClusterState): readonly Problem[] {
  const problems = removeSshToLocalNode(listDisplayedProblems(state), state);
  if (state.peerGroupStats !== undefined) return problems;
  const localNames = listAllNamesOfNode(state);
  return problems.filter(
    (problem) =>
      problem.check.id !== 'PacemakerFailoverUnknown' ||
      needsOperatorAction(problem) ||
      problem.owners?.some((name) => localNames.includes(name)),
  );
}
