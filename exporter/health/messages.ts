import type { Severity } from '../model/check.ts';
import {
  formatProblemImpact,
  formatProblemSummary,
  type Problem,
} from '../model/problem.ts';
import { groupBy } from '../util/group-by.ts';
import { formatList } from '../util/text.ts';

/** The text for one or more problems that have the same check and cause. */
export interface GroupedProblemsMessage {
  readonly checkId: string;
  readonly severity: Severity;
  /** The summary, such as "web cannot fail over (also db and vip)". */
  readonly title: string;
  /** The title and the cause, as one sentence. */
  readonly text: string;
  readonly cause?: string | undefined;
  /** The impact and the next step of the first problem. */
  readonly impact: string;
  readonly command: string;
  /** The problems that the message stands for. */
  readonly problems: readonly Problem[];
}

/** Groups problems into messages, so that one cause is stated once for all it affects. */
export function groupProblemsIntoMessages(
  problems: readonly Problem[],
): readonly GroupedProblemsMessage[] {
  const groups = groupBy(problems, (problem) => {
    const { check, labels, severity, cause } = problem;
    const [subjectLabel = ''] = check.labels;
    const summary = formatProblemSummary({
      ...problem,
      labels: { ...labels, [subjectLabel]: '' },
    });
    // Each past event has a next step of its own, such as the log of the failed node.
    const command = check.reportsPastEvent && problem.command;
    return [check.id, summary, severity, cause, command, !problem.causedBy].join('\0');
  });
  return Array.from(groups.values(), createMessage);
}

function createMessage(
  problems: readonly [Problem, ...Problem[]],
): GroupedProblemsMessage {
  const [problem] = problems;
  const [subjectLabel = ''] = problem.check.labels;
  const [, ...otherSubjects] = new Set(
    problems.map(({ labels }) => labels[subjectLabel] ?? ''),
  );
  const { check, severity, cause, command } = problem;
  const others = otherSubjects.length > 0 ? ` (also ${formatList(otherSubjects)})` : '';
  const title = formatProblemSummary(problem) + others;
  const text = cause ? `${title}: ${cause}.` : `${title}.`;
  const impact = formatProblemImpact(problem);
  return { checkId: check.id, severity, title, text, cause, impact, command, problems };
}
