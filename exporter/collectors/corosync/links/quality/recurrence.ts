import { HOUR_SECONDS, MINUTE_SECONDS } from '../../../../util/time.ts';

/** The period over which repeated network faults are counted, in seconds. */
export const NETWORK_FAULT_LOOKBACK_SECONDS: number = HOUR_SECONDS;

const MIN_QUIET_SECONDS = 3 * MINUTE_SECONDS;
/** Among faults at random times, fewer than 1 % of the gaps exceed five mean gaps. */
const QUIET_GAPS = 5;
/** Only the latest faults determine the mean gap, so that an earlier incident does not. */
const MAX_FAULTS_FOR_MEAN_GAP = 10;

/**
 * Whether a fault has happened at least `minCount` times within the last hour, and has not
 * stopped. It has stopped after five times the mean gap between its occurrences, so a
 * frequent fault clears soon after its repair, and a rare one does not clear in between.
 */
export function isFaultStillRecurring(
  faultAgesSeconds: readonly number[],
  minCount: number,
): boolean {
  const ages = faultAgesSeconds
    .filter((age) => age < NETWORK_FAULT_LOOKBACK_SECONDS)
    .sort((a, b) => a - b)
    .slice(0, MAX_FAULTS_FOR_MEAN_GAP);
  if (ages.length < minCount) return false;
  const [newest = 0, oldest = 0] = [ages[0], ages.at(-1)];
  const meanGapSeconds = (oldest - newest) / (ages.length - 1);
  return newest < Math.max(MIN_QUIET_SECONDS, QUIET_GAPS * meanGapSeconds);
}
