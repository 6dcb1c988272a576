import type { CorosyncState } from '../../exporter/collectors/state.ts';
import { type CheckSource, runChecks } from '../../exporter/health/run-checks.ts';
import type { Problem } from '../../exporter/model/problem.ts';

/**
 * Runs the checks of one collector, without inhibition. A check that needs a field which
 * `state` lacks is unknown. An exception fails the test.
 */
export function runCollectorChecks<State extends CorosyncState>(
  collector: CheckSource<State>,
  state: Partial<NoInfer<State>>,
): { failing: readonly Problem[]; unknownIds: readonly string[] } {
  const { failing, unknownChecks, errors } = runChecks(
    [collector],
    { peerReports: {}, ...state } as State,
    { services: [], nodes: [] },
  );
  for (const error of errors.values()) throw error;
  return { failing, unknownIds: [...unknownChecks.keys()] };
}
