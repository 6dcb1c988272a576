import { listAllNamesOfNode } from '../health/resource-managers.ts';
import type { ClusterState } from '../health/state.ts';
import { formatNextStep } from '../model/next-step.ts';
import type { Problem } from '../model/problem.ts';

/**
 * Removes `ssh NODE` from the suggested commands that would connect to the local node, for
 * output that this node shows. The metrics keep that prefix, because they reach notifications,
 * whose reader must be told where to run the command.
 */
export function removeSshToLocalNode<Item extends Problem>(
  problems: readonly Item[],
  state: ClusterState,
): readonly Item[] {
  const localNames = listAllNamesOfNode(state);
  return problems.map((problem) => {
    if (typeof problem.nextStep === 'string') return problem;
    return { ...problem, command: formatNextStep(problem.nextStep, localNames) };
  });
}
