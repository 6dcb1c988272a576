import type { GroupedProblemsMessage } from '../../health/messages.ts';
import { getAlertReferenceUrl } from '../../health/reference-url.ts';
import type { ClusterState } from '../../health/state.ts';
import { createAlertProgressFinder } from '../../status/alert-progress.ts';
import { formatRfc3339Time } from './origin-v1.ts';

/**
 * A failing health check in the JSON of `status` and `check`. One entry covers all nodes or
 * resources for which the check fails with the same cause. See docs/api.md.
 */
export interface FailingCheckJsonV1 {
  readonly id: string;
  readonly severity: 'critical' | 'warning' | 'unknown' | 'info';
  /** The state of its alert. `none` for a check that is informational or muted. */
  readonly alert: 'firing' | 'pending' | 'none';
  /** When the check began to fail. Omitted without an alert. */
  readonly since?: string | undefined;
  /** When a pending alert will fire, if the check keeps failing. */
  readonly firesAt?: string | undefined;
  /** The offline node from which this check follows, and the ID of the check that reports it. */
  readonly causedBy?: { readonly id: string; readonly node: string } | undefined;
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
  state: Pick<ClusterState, 'alerts' | 'time'>,
): readonly FailingCheckJsonV1[] {
  const findProgress = createAlertProgressFinder(state);
  return messages.map(
    ({ checkId, severity, title, impact, cause, command, problems }) => {
      const progress = findProgress(problems);
      const causedBy = problems[0]?.causedBy;
      return {
        id: checkId,
        severity,
        alert: progress?.state ?? 'none',
        since: progress && formatRfc3339Time(progress.since),
        firesAt:
          progress?.state === 'pending'
            ? formatRfc3339Time(progress.firesAt)
            : undefined,
        causedBy: causedBy && {
          id: causedBy.check.id,
          node: `${causedBy.labels.node}`,
        },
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
