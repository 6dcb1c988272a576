// Tells a planned stop of the local Corosync from a crash, also where its exit cannot be seen.

import type { Absence } from '../../model/absence.ts';
import { getAbsence, getDepartedNode, isNodeDeparture } from '../../model/event.ts';
import { HOUR_SECONDS } from '../../util/time.ts';
import type { CorosyncState } from '../state.ts';
import { findLastAbsence, isFailedStart, MAX_PLANNED_STOPS } from './departures.ts';

type Inputs = Pick<
  CorosyncState,
  'events' | 'time' | 'localId' | 'offlineNode' | 'isExitHidden'
>;

/** For how long a stop of unknown kind counts against the next one. */
const UNEXPLAINED_STOP_MEMORY_MS = 600_000;

/** Lists the clean stops of the last hour, newest first. A quick one is known only from the peers. */
const listCleanStops = ({
  events,
  time,
  localId,
  offlineNode,
}: Inputs): readonly Absence[] =>
  events
    .filter(isNodeDeparture)
    .filter((event) => time - event.time < 1000 * HOUR_SECONDS)
    .filter((event) => getDepartedNode(event).id === (localId ?? offlineNode?.id))
    .map(getAbsence)
    .filter(
      (absence) => absence.kind === 'shutDown' && !isFailedStart(absence, events),
    );

/**
 * Lists the times of the recent stops that may have been clean or not, newest first. There are none
 * where the exporter sees how Corosync exits. Elsewhere, the peers tell after it has rejoined.
 */
export function listUnexplainedStops(state: Inputs): readonly number[] {
  if (!state.isExitHidden) return [];
  const rejoinedAt = listCleanStops(state).find(({ until }) => until)?.until ?? 0;
  const since = Math.max(state.time - UNEXPLAINED_STOP_MEMORY_MS, rejoinedAt);
  return state.events
    .filter((event) => event.kind === 'down' && event.time > since)
    .map((event) => event.time);
}

/**
 * Returns when the last clean stop ended, or Infinity while it lasts. A single stop of unknown kind
 * counts as clean. More stops than planned work needs are a loop, and so add up like crashes.
 */
export function findEndOfCleanStop(state: Inputs): number | undefined {
  const { events } = state;
  const stops = listCleanStops(state);
  if (stops.length > MAX_PLANNED_STOPS) return undefined;
  if (listUnexplainedStops(state).length === 1) {
    const last = events.find(({ kind }) => kind === 'up' || kind === 'down');
    return last?.kind === 'up' ? last.time : Infinity;
  }
  const [stop] = stops;
  if (stop === undefined) return undefined;
  const isLast = findLastAbsence(stop.node.id, events)?.time === stop.time;
  return stop.until ?? stop.restartedAt ?? (isLast ? Infinity : undefined);
}
