import {
  type ClusterEvent,
  getDepartedNode,
  getDepartureKind,
  getEventImportance,
  getReturnTime,
  isNodeDeparture,
  isNodeFailure,
  type NodeDepartureEvent,
} from '../../model/event.ts';

/**
 * The time within which two reports of a node leaving are taken as the same departure.
 * A history of format 1 has each node's report of a departure, with that node's timestamp.
 */
const SAME_DEPARTURE_WINDOW_MS = 180_000;
/**
 * The priority of a clean shutdown when several stored events describe the same departure. It
 * is above the importance of any event, so the clean shutdown wins.
 */
const CLEAN_SHUTDOWN_RANK = 8;

/**
 * Combines stored events with the derived departures, so that each departure appears once.
 * Stored departures come from a history of format 1, or from membership records that were pruned.
 */
export function mergeStoredAndDerivedDepartures(
  stored: readonly ClusterEvent[],
  derived: readonly NodeDepartureEvent[],
): readonly ClusterEvent[] {
  const departures = [...derived];
  const candidates = stored.filter(isNodeDeparture).sort((a, b) => rank(b) - rank(a));
  for (const candidate of candidates) {
    const index = departures.findIndex(
      (departure) =>
        getDepartedNode(departure).id === getDepartedNode(candidate).id &&
        Math.abs(departure.time - candidate.time) < SAME_DEPARTURE_WINDOW_MS &&
        departure.time < getReturnTime(candidate) &&
        candidate.time < getReturnTime(departure),
    );
    const existing = departures[index];
    if (!existing) departures.push(candidate);
    // Only the node itself knows that it crashed, and under what pressure.
    else if (isNodeFailure(existing) && isNodeFailure(candidate) && candidate.died)
      departures[index] = { ...existing, died: true, pressure: candidate.pressure };
  }
  return [...stored.filter((event) => !isNodeDeparture(event)), ...departures];
}

/**
 * Returns the priority of a stored departure event among several for the same departure. A
 * clean shutdown ranks highest, because an exporter that saw the shutdown announcement has
 * the best evidence.
 */
const rank = (departure: NodeDepartureEvent): number =>
  getDepartureKind(departure) === 'shutDown'
    ? CLEAN_SHUTDOWN_RANK
    : getEventImportance(departure);
