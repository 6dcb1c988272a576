import { findNodesOutsidePartition } from '../corosync/membership.ts';
import { groupProblemsIntoMessages } from '../health/messages.ts';
import type { ClusterState } from '../health/state.ts';
import type { Problem } from '../model/problem.ts';
import { SAFE } from '../model/reboot.ts';
import { findManualRebootProcedure } from './procedure.ts';
import type { ExporterRebootBlocker } from './question.ts';

/** Refuses a reboot that a failing health check forbids. */
export const failingChecksBlocker: ExporterRebootBlocker = {
  subject: 'the failing health checks',
  judge(state, { node }) {
    const problems = findBlockingProblems(node.aliases, state);
    const messages = groupProblemsIntoMessages(problems);
    if (messages[0] === undefined) return SAFE;
    const procedure = findManualRebootProcedure(state, problems);
    return {
      kind: 'harmful',
      code: messages[0].checkId,
      reason: `Do not reboot ${node.name}. ${messages.map(({ text }) => text).join(' ')}`,
      permanent: procedure !== undefined,
      procedure,
    };
  },
};

/** Whether a problem forbids rebooting the node that has these names. */
export function blocksReboot(
  aliases: readonly string[],
  { labels, blocksRebootOf }: Problem,
): boolean {
  if (blocksRebootOf === 'all') return true;
  if (blocksRebootOf === 'others') return !aliases.some((name) => name === labels.node);
  return blocksRebootOf.some((name) => aliases.includes(name));
}

/** Lists the problems that forbid rebooting the node that has these names. */
export function findBlockingProblems(
  aliases: readonly string[],
  state: ClusterState,
): readonly Problem[] {
  // A node that is already offline takes no service with it.
  const isOffline = findNodesOutsidePartition(state).some(({ name }) =>
    aliases.includes(name),
  );
  return state.problems
    .filter((problem) => blocksReboot(aliases, problem))
    .filter(({ blocksRebootOf }) => !isOffline || typeof blocksRebootOf === 'string');
}
