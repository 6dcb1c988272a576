// Keeps the events whose membership records have been deleted, and ends them later.

import { getEventId } from '../../formats/event-id.ts';
import { findRejoinTime } from '../../model/absence-lookup.ts';
import {
  type ClusterEvent,
  getAbsence,
  getDepartedNode,
  isNodeDeparture,
} from '../../model/event.ts';
import type { Node } from '../../model/node.ts';
import type { HistoryStore } from './store.ts';

/** Makes the events up to a time independent of the rings, and of the local node's ID and name. */
export function detachObservedEvents(
  store: HistoryStore,
  timeline: readonly ClusterEvent[],
  observer: Node | undefined,
  until: number,
): void {
  const times = new Map(timeline.map((event) => [getEventId(event), event.time]));
  store.replaceEvents((event) => {
    const id = getEventId(event);
    const time = times.get(id) ?? event.time;
    if (time > until) return event;
    if (event.seen) return { ...event, id, time, seen: undefined };
    return observer && (event.kind === 'links' || event.kind === 'pause')
      ? { id, from: { ...observer, time: event.time }, ...event }
      : event;
  });
}

/** Ends the stored absences of these nodes at a time, and returns the IDs of those that had one. */
export function endStoredAbsences(
  store: HistoryStore,
  nodeIds: readonly number[],
  until: number,
): readonly number[] {
  const { events } = store;
  const open = events
    .filter(isNodeDeparture)
    .filter((each) => nodeIds.includes(getDepartedNode(each).id))
    .filter((each) => findRejoinTime(getAbsence(each), events) === undefined);
  for (const departure of open) store.putEvent({ ...departure, until });
  return open.map((each) => getDepartedNode(each).id);
}

/** Ends a stored loss of quorum at a time, if there is an open one. */
export function endStoredQuorumLoss(store: HistoryStore, time: number): void {
  const last = store.events
    .filter((event) => event.kind === 'quorum' && !event.from)
    .sort((a, b) => a.time - b.time)
    .at(-1);
  if (last?.kind === 'quorum' && !last.quorate)
    store.putEvent({ time, kind: 'quorum', quorate: true });
}
