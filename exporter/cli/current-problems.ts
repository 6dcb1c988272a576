import { listAllNamesOfNode } from '../health/resource-managers.ts';
import type { ClusterState } from '../health/state.ts';
import { needsOperatorAction, type Problem } from '../model/problem.ts';
import { removeSshToLocalNode } from '../status/local-commands.ts';
import { listDisplayedProblems } from '../status/problems.ts';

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
