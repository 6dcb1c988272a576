import { evaluateChecks } from '../../exporter/health/evaluate.ts';
import type { ClusterSnapshot, ClusterState } from '../../exporter/health/state.ts';
import type { Problem } from '../../exporter/model/problem.ts';
import { listDisplayedProblems } from '../../exporter/status/problems.ts';

/**
 * Adds the services and problems to a snapshot that a test has built or changed. Its alerts
 * are kept.
 */
export function evaluate(snapshot: ClusterSnapshot): ClusterState {
  const { manager, problems, unknownChecks } = evaluateChecks(snapshot);
  return { alerts: [], ...snapshot, manager, problems, unknownChecks };
}

/** Evaluates a snapshot, and lists its problems as the status page does. */
export const listProblems = (snapshot: ClusterSnapshot): readonly Problem[] =>
  listDisplayedProblems(evaluate(snapshot));
