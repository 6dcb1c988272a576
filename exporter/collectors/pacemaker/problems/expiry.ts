import type { Problem } from '../../../model/problem.ts';
import { dependsOnChangingRule, isCommandLineBan } from '../lookup.ts';
import { isNonZeroDuration } from '../parse/values.ts';
import type { PacemakerState } from '../state.ts';

/**
 * Withdraws "Waiting will not help" from the harms that a reboot would do, while a failure or a
 * ban will expire. Only the scheduler could tell which services that frees, so it applies to all.
 */
export function allowForExpiry(
  state: PacemakerState,
  problems: Iterable<Problem>,
): Iterable<Problem> {
  if (!hasExpiringFailure(state) && !hasExpiringBan(state)) return problems;
  return Array.from(problems, (problem) =>
    problem.check.rebootRefusal?.kind === 'harmful'
      ? { ...problem, rebootRefusal: { ...problem.rebootRefusal, permanent: false } }
      : problem,
  );
}

const hasExpiringFailure = ({ failures, source }: PacemakerState): boolean =>
  failures.some(({ resource }) =>
    isNonZeroDuration(
      source?.cib.findMetaAttribute(resource, 'failure-timeout')[0]?.value ??
        source?.cib.resourceDefaults.get('failure-timeout'),
    ),
  );

/** Whether `crm_resource --lifetime` has created a ban that is still in effect. */
const hasExpiringBan = (state: PacemakerState): boolean =>
  state.bans.some((ban) => isCommandLineBan(ban) && dependsOnChangingRule(ban, state));
