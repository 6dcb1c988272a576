import { createGeneralEvictionNote } from '../history/storing/retained-events.ts';
import type { ClusterEvent } from '../model/event.ts';

/** At this number of events, versions before 0.9.0 dropped new ones without a note. */
const LEGACY_MAX_OTHER_EVENTS = 200;

/** Returns the note that the history of an earlier version is incomplete, if it may be full. */
export function listNotesOfFullLegacyHistory(
  events: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  const others = events.filter(
    (event) => !('resource' in event) && event.kind !== 'operator',
  );
  return others.length < LEGACY_MAX_OTHER_EVENTS
    ? []
    : [createGeneralEvictionNote(Date.now())];
}
