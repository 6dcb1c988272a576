// Node IDs are reused, so an ID alone does not say which machine an event is about.

import {
  type ClusterEvent,
  getDepartedNode,
  isNodeDeparture,
  type NodeDepartureEvent,
} from './event.ts';
import type { Node } from './node.ts';

/** How far apart two exporters can date the same ring. */
const SAME_RING_MS = 3_000;

/** Whether an event is the return that ends a departure, rather than the join of a successor. */
export const isReturnFrom = (
  event: ClusterEvent,
  departure: NodeDepartureEvent,
): boolean =>
  hasJoined(event, getDepartedNode(departure).id) &&
  event.time < (departure.until ?? Infinity) + SAME_RING_MS;

/**
 * Lists the departures of the machine that has a node's ID today. An earlier machine had another
 * name, or its absence ended without a return. `events` and the result are ordered newest first.
 */
export function listDeparturesOfNode(
  { id, name }: Node,
  events: readonly ClusterEvent[],
): readonly NodeDepartureEvent[] {
  const departures: NodeDepartureEvent[] = [];
  let nextJoin: ClusterEvent | undefined;
  for (const event of events) {
    if (hasJoined(event, id)) nextJoin = event;
    if (!isNodeDeparture(event) || getDepartedNode(event).id !== id) continue;
    const hasReturned = nextJoin && isReturnFrom(nextJoin, event);
    // A node whose name was never read is named after its ID.
    const hasName = [name, `${id}`].includes(getDepartedNode(event).name);
    if (!hasName || (event.until !== undefined && !hasReturned)) break;
    departures.push(event);
  }
  return departures;
}

/** Counts the nodes that the cluster had at a time. `events` is ordered newest first. */
export function countNodesAt(
  time: number,
  events: readonly ClusterEvent[],
  nodesToday: readonly Node[],
): number {
  const ids = new Set(nodesToday.map(({ id }) => id));
  const rejoinedIds = new Set<number>();
  for (const event of events) {
    const isLater = event.time > time;
    for (const { id } of event.kind === 'membership' ? event.joined : []) {
      if (isLater) ids.delete(id);
      else rejoinedIds.add(id);
    }
    if (!isNodeDeparture(event)) continue;
    const { id } = getDepartedNode(event);
    // Versions before 0.6.0 stored the end of an absence only as a join.
    const isOpen = event.until ? event.until > time : !rejoinedIds.has(id);
    if (isLater || isOpen) ids.add(id);
  }
  return ids.size;
}

const hasJoined = (event: ClusterEvent, nodeId: number): boolean =>
  event.kind === 'membership' && event.joined.some(({ id }) => id === nodeId);
