import type { ClusterState } from '../../exporter/health/state.ts';
import type { RebootAnswer } from '../../exporter/model/reboot.ts';
import { buildRebootAnswer } from '../../exporter/reboot/answer.ts';
import { judgeReboot } from '../../exporter/reboot/blockers.ts';
import { findBlockingProblems } from '../../exporter/reboot/failing-checks.ts';
import {
  createRebootQuestion,
  type ExporterRebootQuestion,
} from '../../exporter/reboot/question.ts';

/** Builds the question about a node, for an exporter that has the lock and no Ceph. */
export const buildRebootQuestion = (
  state: ClusterState,
  node?: string,
  circumstances: Partial<ExporterRebootQuestion> = {},
): ExporterRebootQuestion => ({
  ...createRebootQuestion(state, node),
  joinsGroups: true,
  listCephDaemons: () => [],
  ...circumstances,
});

/** Returns one exporter's answer from a snapshot. Its CPG groups may be omitted. */
export function decideReboot(
  state: ClusterState,
  node?: string,
  circumstances: Partial<ExporterRebootQuestion> = {},
): RebootAnswer {
  const question = buildRebootQuestion(state, node, circumstances);
  const undeclared = findBlockingProblems(question.node.aliases, state).find(
    ({ check }) => check.rebootRefusal.kind === 'none',
  );
  if (undeclared)
    throw new Error(`${undeclared.check.id} declares that it refuses no reboot`);
  const verdict = judgeReboot({ ...state, groups: state.groups ?? [] }, question);
  return buildRebootAnswer(question.node.name, verdict, question.acceptsUnknown);
}
