import { uptime } from 'node:os';

/** The time of a file is more precise than `Date.now()`, so it can be slightly later. */
const CLOCK_TOLERANCE_MS = 1000;

/**
 * Whether a file has changed since a running daemon read it. Both times are in milliseconds
 * since the epoch. Undefined if one is NaN, or if they show that the clock was wrong.
 */
export function hasChangedSinceRead(
  changedAt: number,
  readAt: number,
): boolean | undefined {
  const now = Date.now();
  const latest = Math.max(changedAt, readAt);
  if (Number.isNaN(latest) || latest > now + CLOCK_TOLERANCE_MS) return undefined;
  if (changedAt <= readAt) return false;
  // A daemon cannot have started before the boot, so the clock was behind at its start. The
  // file may be from an earlier boot, or may have changed before the clock was corrected.
  const bootedAt = now - 1000 * uptime();
  return changedAt < bootedAt ? undefined : true;
}
