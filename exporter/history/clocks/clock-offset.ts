import type { ClusterEvent } from '../../model/event.ts';

/**
 * Two nodes may observe the same event up to this far apart. A larger difference between
 * their timestamps is attributed to their clocks.
 */
export const CLOCK_SKEW_TOLERANCE_MS = 30_000;

/** A smaller clock offset cannot be distinguished from the delay of an exporter's poll loop. */
export const MIN_CORRECTED_CLOCK_OFFSET_MS = 3_000;

/** No exporter notices a ring or a message later than this: its watchdog would have ended it. */
export const MAX_NOTICE_DELAY_MS = 600_000;

/** How many milliseconds each node's clock is ahead of the local one, by boot ID. */
export type ClockOffsetMsByBootId = ReadonlyMap<string, number>;

/**
 * Converts an event's timestamp from the clock of the node that recorded it to the local
 * node's clock.
 */
export function convertEventToLocalClock(
  event: ClusterEvent,
  offsets: ClockOffsetMsByBootId,
): ClusterEvent {
  const offsetMs = event.clock && offsets.get(event.clock);
  return offsetMs ? { ...event, time: event.time - offsetMs } : event;
}
