import type { GroupedProblemsMessage } from '../../health/messages.ts';
import { getAlertReferenceUrl } from '../../health/reference-url.ts';
import { type Alert, getProblemKey } from '../../model/problem.ts';

/**
 * A failing health check in the JSON of `status` and `check`. One entry covers all nodes or
 * resources for which the check fails with the same cause. See docs/api.md.
 */
export interface FailingCheckJsonV1 {
  readonly id: string;
  readonly severity: 'critical' | 'warning' | 'unknown' | 'info';
  /** The state of its alert. `none` for a check that is informational or muted. */
  readonly alert: 'firing' | 'pending' | 'none';
  readonly summary: string;
  readonly impact: string;
  readonly cause?: string | undefined;
  readonly command?: string | undefined;
  /** The labels of each affected node, resource or link. */
  readonly subjects: readonly Readonly<Record<string, string>>[];
  readonly referenceUrl: string;
}

/** Converts problem messages to their public JSON form, with the state of their alerts. */
export function serializeFailingChecksV1(
  messages: readonly GroupedProblemsMessage[],
  alerts: readonly Alert[],
): readonly FailingCheckJsonV1[] {
  const alertStates = new Map(alerts.map((each) => [getProblemKey(each), each.state]));
  return messages.map(
    ({ checkId, severity, title, impact, cause, command, problems }) => {
      const states = problems.map((each) => alertStates.get(getProblemKey(each)));
      return {
        id: checkId,
        severity,
        alert: states.includes('firing')
          ? 'firing'
          : states.includes('pending')
            ? 'pending'
            : 'none',
        summary: title,
        impact,
        cause: cause || undefined,
        command: command || undefined,
        subjects: problems.map(({ labels }) => labels),
        referenceUrl: getAlertReferenceUrl(checkId),
      };
    },
  );
}
