/** The number of seconds in a minute. */
export const MINUTE_SECONDS = 60;

/** The number of seconds in an hour. */
export const HOUR_SECONDS = 3_600;

/** Formats seconds in the largest unit that is exact: "90 s", "15 min" or "4 h". */
export function formatSecondsInLargestExactUnit(seconds: number): string {
  if (seconds >= HOUR_SECONDS && seconds % HOUR_SECONDS === 0)
    return `${seconds / HOUR_SECONDS} h`;
  if (seconds > MINUTE_SECONDS && seconds % MINUTE_SECONDS === 0)
    return `${seconds / MINUTE_SECONDS} min`;
  return `${seconds} s`;
}
