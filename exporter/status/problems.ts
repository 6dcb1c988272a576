import { listLikelyCausesFirst } from '../health/evaluate.ts';
import { listAllNamesOfNode } from '../health/resource-managers.ts';
import { sortBySeverity } from '../health/severity.ts';
import type { ClusterState } from '../health/state.ts';
import { getProblemKey, needsOperatorAction, type Problem } from '../model/problem.ts';
import { removeSshToLocalNode } from './local-commands.ts';

/** How long a consequence can begin before its node is offline, as while Pacemaker shuts down. */
const MAX_LEAD_SECONDS = 120;

/**
 * Lists everything that is wrong now, the most severe first, including informational
 * problems. A problem whose alert is firing has the severity of that alert.
 */
export function listDisplayedProblems(state: ClusterState): readonly Problem[] {
  const alerts = new Map(state.alerts.map((alert) => [getProblemKey(alert), alert]));
  const problems = state.problems.map((problem) => {
    const alert = alerts.get(getProblemKey(problem));
    const causeAlert = problem.causedBy && alerts.get(getProblemKey(problem.causedBy));
    const precedesCause =
      alert &&
      causeAlert &&
      alert.activeSeconds > causeAlert.activeSeconds + MAX_LEAD_SECONDS;
    const displayed = precedesCause ? { ...problem, causedBy: undefined } : problem;
    return alert?.state === 'firing'
      ? { ...displayed, severity: alert.severity }
      : displayed;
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
