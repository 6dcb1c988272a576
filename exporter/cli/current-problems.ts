import { listProblems } from '../health/evaluate.ts';
import {
  describeResourceManagers,
  findNodeAliases,
} from '../health/resource-managers.ts';
import type { ClusterState } from '../health/state.ts';
import { needsAction, type Problem } from '../model/problem.ts';

/**
 * Lists the current problems for `check` and `doctor`. A process outside the exporters' CPG
 * group gets no failover predictions from other nodes. That is no fault, and is left out.
 */
export function listCurrentProblems(state: ClusterState): readonly Problem[] {
  const problems = listProblems(state);
  if (state.peerGroupStats !== undefined) return problems;
  const localNames = findNodeAliases(state, describeResourceManagers(state));
  return problems.filter(
    (problem) =>
      problem.check.id !== 'PacemakerFailoverUnknown' ||
      needsAction(problem) ||
      problem.owners?.some((name) => localNames.includes(name)),
  );
}
