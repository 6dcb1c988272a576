const SHOW_YEAR_AFTER_MS = 300 * 86_400_000;

/** Formats a time as "03:12:40 UTC". */
export const formatTimeOfDay = (timeMs: number): string =>
  `${new Date(timeMs).toISOString().slice(11, 19)} UTC`;

/** Formats a time as "03:12 UTC" if it is today, and as "20 Dec, 03:12 UTC" otherwise. */
export function formatShortTime(timeMs: number, nowMs: number): string {
  const getDate = (ms: number): string => new Date(ms).toISOString().slice(0, 10);
  const clock = `${new Date(timeMs).toISOString().slice(11, 16)} UTC`;
  if (getDate(timeMs) === getDate(nowMs)) return clock;
  const [, day, month, year] = new Date(timeMs).toUTCString().split(' ');
  return `${Number(day)} ${month}${nowMs - timeMs > SHOW_YEAR_AFTER_MS ? ` ${year}` : ''}, ${clock}`;
}
