// Versions 0.4 and 0.5 have no membership records. They store and send their own conclusions
// about how a node left, as events. This file translates in both directions.

import type { ParsedPeerHistory } from '../formats/history-message.ts';
import type { DerivedMembershipEvents } from '../history/explaining/derive-events.ts';
import {
  type ClusterEvent,
  getDepartedNode,
  getDepartureKind,
  getEventImportance,
  getReturnTime,
  isNodeDeparture,
  isNodeFailure,
  type NodeDepartureEvent,
  type NodeFailureEvent,
} from '../model/event.ts';

/**
 * The time within which two reports of a node leaving are taken as the same departure.
 * Exporters before 0.6.0 each reported a departure with their own timestamp.
 */
const SAME_DEPARTURE_WINDOW_MS = 180_000;
/**
 * The priority of a clean shutdown when several stored events describe the same departure. It
 * is above the importance of any event, so the clean shutdown wins.
 */
const CLEAN_SHUTDOWN_RANK = 8;

/** Whether a message comes from an exporter older than 0.6.0. */
const isLegacyPeer = (message: ParsedPeerHistory): boolean =>
  message.records === undefined;

/**
 * Whether to accept a node failure that a peer sent as an event. Failures are normally
 * derived from membership records, so only an old exporter's report of its own node counts.
 */
export const isLegacyPeerReportingOwnFailure = (
  failure: NodeFailureEvent,
  peerId: number,
  message: ParsedPeerHistory,
): boolean => isLegacyPeer(message) && failure.node.id === peerId;

/** Returns the derived events that an exporter older than 0.6.0 cannot derive itself. */
export const getEventsForLegacyPeers = ({
  departures,
  quorumChanges,
}: DerivedMembershipEvents): readonly ClusterEvent[] => [
  ...departures.map(withLegacyCrashId),
  ...quorumChanges,
];

/**
 * Gives a crash event the ID that exporters before 0.6.0 expect. They recognize a crash by
 * the ID of the boot that it ended.
 */
const withLegacyCrashId = (departure: NodeDepartureEvent): NodeDepartureEvent =>
  isNodeFailure(departure) && departure.died
    ? { ...departure, id: `loss ${departure.node.boot}` }
    : departure;

/**
 * Combines stored events with the derived departures, so that each departure appears once.
 * Stored departures come from old versions, or from membership records that were pruned.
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
