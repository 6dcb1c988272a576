import type { ClusterEvent } from '../model/event.ts';
import { sortNewestFirst } from './explaining/timeline.ts';
import { isEventSentToPeers } from './recording/event-log.ts';

/** An exporter shares this many of its most recent events with its peers, whatever their age. */
const MAX_SHARED_EVENTS = 40;

/**
 * Returns the most recent events that peers need, oldest first. Half of the room is reserved
 * for events that are not about a resource, because a failover can produce thousands of those.
 * The others are all included from `since` on. Duplicate instances come before the other resource
 * events, because the node that reports them can have missed them.
 */
export function selectEventsToShare(
  events: readonly ClusterEvent[],
  since: number,
): readonly ClusterEvent[] {
  const candidates = sortNewestFirst(
    events.filter((event) => isEventSentToPeers(event) && !event.from),
  );
  const observed = candidates.filter((event) => !('resource' in event));
  const selected = new Set(observed.slice(0, MAX_SHARED_EVENTS / 2));
  const duplicates = candidates.filter(
    ({ kind, time }) => kind === 'duplicate' && time >= since,
  );
  for (const event of [...duplicates, ...candidates])
    if (selected.size < MAX_SHARED_EVENTS) selected.add(event);
  for (const event of observed) if (event.time >= since) selected.add(event);
  return candidates.filter((event) => selected.has(event)).reverse();
}
