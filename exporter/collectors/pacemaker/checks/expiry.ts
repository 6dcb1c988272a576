import type { Problem } from '../../../model/problem.ts';
import { dependsOnChangingRule, isCommandLineBan } from '../lookup.ts';
import { UNKNOWN_VALUE } from '../parse/attribute-sets.ts';
import { isNonZeroDuration, parsePacemakerDurationSeconds } from '../parse/values.ts';
import type { PacemakerState } from '../state.ts';

/** The next step ends an outage at once, so only a short wait is an alternative. */
const MAX_OUTAGE_WAIT_SECONDS = 600;

/**
 * Withdraws "Waiting will not help" from the harms that a reboot would do, while a failure or a
 * ban will expire. Only the scheduler could tell which services that frees, so it applies to all.
 */
export function allowForExpiry(
  state: PacemakerState,
  problems: Iterable<Problem>,
): Iterable<Problem> {
  const failureSeconds = findShortestFailureTimeout(state);
  if (failureSeconds === Infinity && !hasExpiringBan(state)) return problems;
  const mayPass = ({ check }: Problem): boolean =>
    check.id === 'PacemakerResourceDown'
      ? failureSeconds <= MAX_OUTAGE_WAIT_SECONDS
      : check.rebootRefusal.kind === 'harmful';
  return Array.from(problems, (problem) =>
    mayPass(problem)
      ? { ...problem, rebootRefusal: { ...problem.rebootRefusal, permanent: false } }
      : problem,
  );
}

/** Returns the seconds after which the first failure expires, at the latest. Infinity if none does. */
function findShortestFailureTimeout({ failures, source }: PacemakerState): number {
  let shortest = Infinity;
  for (const { resource } of failures) {
    const value =
      source?.cib.findMetaAttribute(resource, 'failure-timeout')[0]?.value ??
      source?.cib.resourceDefaults.get('failure-timeout');
    if (value === UNKNOWN_VALUE) shortest = Math.min(shortest, Number.MAX_VALUE);
    else if (isNonZeroDuration(value))
      shortest = Math.min(
        shortest,
        parsePacemakerDurationSeconds(value) ?? Number.MAX_VALUE,
      );
  }
  return shortest;
}

/** Whether `crm_resource --lifetime` has created a ban that is still in effect. */
const hasExpiringBan = (state: PacemakerState): boolean =>
  state.bans.some((ban) => isCommandLineBan(ban) && dependsOnChangingRule(ban, state));
