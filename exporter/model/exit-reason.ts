// An exit reason is free text from a resource agent, and can contain a password. Unless
// `pacemaker.exit-reasons` is set, it is removed from what a peer or the history file supplies.

import type { ClusterEvent } from './event.ts';

/** Matches `TASK: RESULT`, such as `monitor: not running` or `monitor: promoted (failed)`. */
const TASK_AND_RESULT = String.raw`[\w-]+: [^.()]+(?:\(failed\))?`;
const REASON_OF_EVENT = /^([\w-]+: [^.]*)\. .*/s;
const QUOTED_REASON = new RegExp(String.raw`(\(${TASK_AND_RESULT})\. .*`, 's');
/** The exit reason of a probe stands alone if its result is not in the operation history. */
const QUOTED_REASON_OF_PROBE = new RegExp(
  String.raw`(cannot run on (?:(?!, and |\. )[^(])*) \((?!${TASK_AND_RESULT}\)).*`,
  's',
);

/** Reduces the reason of a failed operation to `TASK: RESULT`. Any other event is returned as it is. */
export function removeExitReason<Event extends ClusterEvent>(event: Event): Event {
  if (event.kind !== 'failed' || !REASON_OF_EVENT.test(event.reason)) return event;
  return { ...event, reason: event.reason.replace(REASON_OF_EVENT, '$1') };
}

/**
 * Ends a peer's sentence before the first exit reason, as in `db failed on node1 (start: error)`.
 * An exit reason can contain parentheses, so nothing shows where it ends.
 */
export function removeQuotedExitReason(text: string): string {
  const kept = text.replace(QUOTED_REASON, '$1)').replace(QUOTED_REASON_OF_PROBE, '$1');
  if (kept === text) return text;
  const openCount = kept.split('(').length - kept.split(')').length;
  return `${kept}${')'.repeat(Math.max(0, openCount))}${text.endsWith('.') ? '.' : ''}`;
}
