import { findNodesOutsidePartition } from '../corosync/membership.ts';
import { groupProblemsIntoMessages } from '../health/messages.ts';
import type { ClusterState } from '../health/state.ts';
import type { CheckRebootRefusal } from '../model/check.ts';
import type { Problem } from '../model/problem.ts';
import { type RebootVerdict, SAFE } from '../model/reboot.ts';
import { fillTemplate } from '../util/text.ts';
import { findManualRebootProcedure, isCoveredByProcedure } from './procedure.ts';
import type { ExporterRebootBlocker } from './question.ts';
import { combineVerdicts } from './verdicts.ts';

/** Refuses a reboot that a failing health check forbids. */
export const failingChecksBlocker: ExporterRebootBlocker = {
  subject: 'the failing health checks',
  judge(state, { node }) {
    const problems = findBlockingProblems(node.aliases, state);
    const procedure = findManualRebootProcedure(state, problems);
    if (procedure === undefined) return judgeProblems(node.name, problems);
    const isCovered = (problem: Problem) => isCoveredByProcedure(problem, state);
    const faults = problems.filter((problem) => !isCovered(problem));
    return combineVerdicts([
      judgeProblems(node.name, faults),
      judgeProblems(node.name, problems.filter(isCovered), procedure),
    ]);
  },
};

function judgeProblems(
  nodeName: string,
  problems: readonly Problem[],
  procedure?: readonly string[],
): RebootVerdict {
  const messages = groupProblemsIntoMessages(problems);
  const harmful = problems.filter((problem) => getRefusal(problem).kind !== 'unknown');
  const [first = problems[0]] = harmful;
  if (first === undefined) return SAFE;
  const details = {
    code: first.check.id,
    reason: `Do not reboot ${nodeName}. ${messages.map(({ text }) => text).join(' ')}`,
    // A passing problem, such as an offline node, can be the cause of the others.
    permanent:
      procedure !== undefined ||
      problems.every((problem) => getRefusal(problem).permanent),
    nextStep: procedure ? 'Follow these steps.' : describeNextStep(first),
    procedure,
  };
  if (harmful.length > 0) return { kind: 'harmful', ...details };
  const unproven = messages.map(({ title }) => `the effect of "${title}"`);
  return { kind: 'unknown', ...details, unproven };
}

/** Returns the refusal that a problem's check declares, with what the problem replaces. */
function getRefusal({ check, rebootRefusal }: Problem): Partial<CheckRebootRefusal> {
  return {
    ...(check.rebootRefusal.kind !== 'none' && check.rebootRefusal),
    ...rebootRefusal,
  };
}

function describeNextStep(problem: Problem): string {
  const { labels, command, rebootRefusal } = problem;
  if (rebootRefusal?.nextStep !== undefined) return rebootRefusal.nextStep;
  const { wayOut } = getRefusal(problem);
  if (wayOut === undefined) return command;
  return `${fillTemplate(wayOut, (name) => labels[name] ?? '')} For details, run: ${command}`;
}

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
