// Tells a planned stop of the local Corosync from a crash, also where its exit cannot be seen.

import { getAbsence, getDepartedNode, isNodeDeparture } from '../../model/event.ts';
import type { CorosyncState } from '../state.ts';
import { findLastAbsence, isFailedStart } from './departures.ts';

type Inputs = Pick<
  CorosyncState,
  'events' | 'time' | 'localId' | 'offlineNode' | 'isExitHidden'
>;

/** For how long a stop of unknown kind counts against the next one. */
const UNEXPLAINED_STOP_MEMORY_MS = 600_000;

/**
 * Lists the times of the recent stops that may have been clean or not, newest first. There are none
 * where the exporter sees how Corosync exits. Elsewhere, the peers tell after it has rejoined.
 */
export function listUnexplainedStops({
  events,
  time,
  localId,
  isExitHidden,
}: Inputs): readonly number[] {
  if (!isExitHidden) return [];
  const cleanStop = events
    .filter(isNodeDeparture)
    .filter((event) => getDepartedNode(event).id === localId)
    .map(getAbsence)
    .find(
      (absence) =>
        absence.kind === 'shutDown' &&
        absence.until !== undefined &&
        !isFailedStart(absence, events),
    );
  const since = Math.max(time - UNEXPLAINED_STOP_MEMORY_MS, cleanStop?.until ?? 0);
  return events
    .filter((event) => event.kind === 'down' && event.time > since)
    .map((event) => event.time);
}

/**
 * Returns when the last stop ended, if it was clean, or Infinity while it lasts. A single stop of
 * unknown kind counts as clean.
 */
export function findEndOfCleanStop(state: Inputs): number | undefined {
  const { events, localId, offlineNode } = state;
  if (listUnexplainedStops(state).length === 1) {
    const last = events.find(({ kind }) => kind === 'up' || kind === 'down');
    return last?.kind === 'up' ? last.time : Infinity;
  }
  const absence = findLastAbsence(localId ?? offlineNode?.id, events);
  if (absence?.kind !== 'shutDown' || isFailedStart(absence, events)) return undefined;
  return absence.until ?? absence.restartedAt ?? Infinity;
}
