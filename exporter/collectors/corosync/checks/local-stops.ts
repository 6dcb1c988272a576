// Tells a crash loop of the local Corosync from planned restarts, on hosts and in containers.

import { explainAbsence } from '../../../model/absence.ts';
import {
  findOpenAbsence,
  isFailedStart,
  MAX_PLANNED_STOPS,
} from '../../../model/absence-lookup.ts';
import {
  type ClusterEvent,
  getAbsence,
  getDepartedNode,
  getReturnTime,
  isNodeDeparture,
  type NodeDepartureEvent,
} from '../../../model/event.ts';
import { HOUR_SECONDS } from '../../../util/time.ts';
import type { CorosyncState } from '../../state.ts';

type History = Pick<CorosyncState, 'events' | 'localId' | 'offlineNode'>;
type Inputs = History & Pick<CorosyncState, 'time' | 'isExitHidden' | 'outage'>;

/** This many crashes within an hour are a loop. */
const LOOP_CRASHES = 3;
/** A stop of unknown kind counts as a crash once it has lasted this long. A restart is quicker. */
const MAX_RESTART_MS = 20_000;
/** Quicker ones count as crashes if more than MAX_PLANNED_STOPS fall within this time. */
const RESTART_WINDOW_MS = 600_000;
/** How long a loop is reported after a crash, so that no scrape interval can miss it. */
const LOOP_REPORT_MS = 180_000;

/** A stop of the local Corosync that is not known to be planned. */
interface SuspectStop {
  readonly time: number;
  readonly isCrash: boolean;
}

/** Repeated stops of the local Corosync. */
export interface CrashLoop {
  readonly count: number;
  /** When the first of them began, in milliseconds since the epoch. */
  readonly since: number;
}

/** Whether no Corosync runs, or none that has finished its start. */
export const isStopped = ({ outage }: Pick<CorosyncState, 'outage'>): boolean =>
  outage === 'stopped' || outage === 'notReady';

/** Returns when the exporter last found its Corosync gone. */
export const findLastExitTime = (events: readonly ClusterEvent[]): number | undefined =>
  events.find((event) => event.kind === 'down' && event.problem === 'stopped')?.time;

/** Whether Corosync exited. A node can also leave because it is cut off, or because it fails. */
const isExit = (departure: NodeDepartureEvent): boolean =>
  departure.kind === 'membership'
    ? !getDepartedNode(departure).boot
    : departure.evidence?.ownRecord === 'corosyncExited';

/** Lists the exits of the local Corosync that the history has, newest first. */
const listExits = ({ events, localId, offlineNode }: History): NodeDepartureEvent[] =>
  events
    .filter(isNodeDeparture)
    .filter((event) => getDepartedNode(event).id === (localId ?? offlineNode?.id))
    .filter(isExit);

/** Lists the stops since a time that are not known to be planned, newest first. */
function listSuspectStops(state: Inputs, since: number): readonly SuspectStop[] {
  const { events, time: now, localId, offlineNode, isExitHidden } = state;
  const lasted = (from: number, to: number): boolean =>
    Math.min(to, now) - from >= MAX_RESTART_MS;
  const stops = listExits(state)
    .filter(({ time }) => since < time && time <= now)
    .flatMap((exit): SuspectStop | [] => {
      const { time } = exit;
      const absence = getAbsence(exit);
      const isLong = lasted(time, getReturnTime(exit));
      if (explainAbsence(absence).isPlanned)
        return isFailedStart(absence, events) ? { time, isCrash: isLong } : [];
      // The PID file has shown no clean exit, or the peers have seen none.
      return { time, isCrash: !isExitHidden || exit.kind === 'loss' || isLong };
    });
  // Unless it was clean, the history has a stop only once Corosync is back.
  const time = isStopped(state) ? findLastExitTime(events) : undefined;
  const isRecorded =
    findOpenAbsence(localId ?? offlineNode?.id, events)?.kind === 'shutDown';
  return time === undefined || time <= since || isRecorded
    ? stops
    : [{ time, isCrash: lasted(time, now) }, ...stops];
}

/** Finds a crash loop: three crashes within an hour, of which the last is recent. */
export function findCrashLoop(state: Inputs): CrashLoop | undefined {
  const hourMs = 1000 * HOUR_SECONDS;
  const suspects = listSuspectStops(state, state.time - LOOP_REPORT_MS - hourMs);
  const findRun = (
    stops: readonly SuspectStop[],
    minCount: number,
    windowMs: number,
  ): CrashLoop | undefined => {
    const last = stops[0]?.time ?? -Infinity;
    const run = stops.filter(({ time }) => last - time <= windowMs);
    return run.length >= minCount && state.time - last < LOOP_REPORT_MS
      ? { count: run.length, since: Math.min(...run.map(({ time }) => time)) }
      : undefined;
  };
  const crashes = suspects.filter(({ isCrash }) => isCrash);
  return (
    findRun(crashes, LOOP_CRASHES, hourMs) ??
    findRun(suspects, MAX_PLANNED_STOPS + 1, RESTART_WINDOW_MS)
  );
}

/** Returns when the node was back from the last exit of its Corosync. */
export function findEndOfLastStop(state: History): number {
  const [exit] = listExits(state);
  // The history can have the exit a moment later than the first read of the new Corosync.
  return Math.max(
    findLastExitTime(state.events) ?? -Infinity,
    exit?.until ?? exit?.evidence?.restartedAt ?? -Infinity,
  );
}
