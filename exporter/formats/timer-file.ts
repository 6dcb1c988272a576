// The file with the alert timers. docs/development/formats/alert-timers.md describes it.

import { getProblemKey, type Problem } from '../model/problem.ts';
import { isString } from '../util/validate.ts';

/** A problem and the time since it first failed. */
export interface ProblemWithDuration {
  readonly problem: Pick<Problem, 'check' | 'labels' | 'forSeconds'>;
  readonly activeSeconds: number;
}

/** How long a problem had lasted when the exporter last saved the alert timers. */
export interface SavedFailingCheckDuration {
  readonly checkId: string;
  /** The result of `getProblemKey()`. */
  readonly key: string;
  readonly activeSeconds: number;
  /** How long the problem had to last then before its alert would fire. */
  readonly forSeconds: number;
}

/** Returns the text of the alert timer file. */
export const serializeAlertTimerFile = (
  active: readonly ProblemWithDuration[],
): string =>
  JSON.stringify(
    active.map(({ problem: { check, labels, forSeconds }, activeSeconds }) => ({
      check: check.id,
      labels,
      forSeconds,
      activeSeconds: Math.round(activeSeconds),
    })),
  );

/** Parses the alert timer file. Entries of another form are skipped; a malformed file throws. */
export function parseAlertTimerFile(
  text: string,
): readonly SavedFailingCheckDuration[] {
  const entries: unknown = JSON.parse(text);
  if (!Array.isArray(entries)) throw new Error('not a JSON array');
  return entries.flatMap((entry) => {
    const { check: id, labels, forSeconds, activeSeconds } = Object(entry);
    const isValid =
      isString(id) &&
      Object.values(Object(labels)).every(isString) &&
      Number.isFinite(activeSeconds);
    if (!isValid) return [];
    const key = getProblemKey({ check: { id }, labels: Object(labels) });
    // JSON has no Infinity. Such a timer continues, so that it counts once the check is unmuted.
    return {
      checkId: id,
      key,
      activeSeconds,
      forSeconds: Number.isFinite(forSeconds) ? forSeconds : 0,
    };
  });
}
