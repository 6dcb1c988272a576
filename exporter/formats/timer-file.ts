import { getLegacyLabels, serializeLegacyProblem } from '../compat/phrases.ts';
import type { Problem } from '../model/problem.ts';

// The alert timer file keeps the format of release 0.6.0, so that timers survive both an
// upgrade and a downgrade. See docs/formats/alert-timers.md.

/** A problem and the time since it first failed. */
export interface ProblemWithDuration {
  readonly problem: Problem;
  readonly activeSeconds: number;
}

/**
 * One entry of the alert timer file: how long a problem had lasted when the exporter last
 * saved the file.
 */
export interface SavedFailingCheckDuration {
  /** Identifies the problem; see `getAlertTimerFileKey()`. */
  readonly key: string;
  readonly activeSeconds: number;
  /**
   * How long the problem had to last before its alert would fire, at the time when the file
   * was written.
   */
  readonly forSeconds: number;
}

/** Returns the key under which a problem's timer is stored. */
export function getAlertTimerFileKey(problem: Problem): string {
  const { about, problem: phrase } = getLegacyLabels(problem);
  return `${about}\0${phrase}`;
}

/** Returns the text of the alert timer file. */
export const serializeAlertTimerFile = (
  active: readonly ProblemWithDuration[],
): string =>
  JSON.stringify(
    active.map(({ problem, activeSeconds }) => [
      serializeLegacyProblem(problem),
      Math.round(activeSeconds),
    ]),
  );

/** Parses the alert timer file. Malformed entries are skipped; a malformed file throws. */
export function parseAlertTimerFile(
  text: string,
): readonly SavedFailingCheckDuration[] {
  const entries: unknown = JSON.parse(text);
  if (!Array.isArray(entries)) throw new Error('not a JSON array');
  return entries.filter(Array.isArray).flatMap(([problem, activeSeconds]) => {
    const { about, what, patience } = Object(problem);
    if (typeof about !== 'string' || typeof what !== 'string') return [];
    if (!Number.isFinite(activeSeconds)) return [];
    // Release 0.6.0 omits the delay where it is the default of the severity.
    const forSeconds = Number.isFinite(patience) ? patience : 0;
    return { key: `${about}\0${what}`, activeSeconds, forSeconds };
  });
}
