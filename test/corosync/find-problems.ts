import type { ClusterState } from '../../exporter/health/state.ts';
import type { Problem } from '../../exporter/model/problem.ts';
import { listProblems } from '../support/evaluate.ts';

/** Lists the reported problems of one check. */
export const findProblems = (
  state: ClusterState,
  checkId: string,
): readonly Problem[] =>
  listProblems(state).filter(({ check }) => check.id === checkId);

/** Lists the check IDs of all reported problems. */
export const listCheckIds = (state: ClusterState): readonly string[] =>
  listProblems(state).map(({ check }) => check.id);
