import { HOUR_SECONDS } from '../util/time.ts';
import { type Absence, explainAbsence } from './absence.ts';
import {
  type ClusterEvent,
  getAbsence,
  getDepartedNode,
  isNodeDeparture,
} from './event.ts';
import { listDeparturesOfNode } from './node-departures.ts';

/** Corosync exits within this time of joining if its corosync.conf is older than the cluster's. */
const FAILED_START_MS = 10_000;
/** The most clean stops of one node within an hour that count as planned work. */
export const MAX_PLANNED_STOPS = 3;

/** Returns the last absence of a node, even if it is over. `events` is ordered newest first. */
export function findLastAbsence(
  nodeId: number | undefined,
  events: readonly ClusterEvent[],
): Absence | undefined {
  for (const event of events)
    if (isNodeDeparture(event) && getDepartedNode(event).id === nodeId)
      return getAbsence(event);
  return undefined;
}

/** Returns the absence of a node that has not rejoined. */
export function findOpenAbsence(
  nodeId: number | undefined,
  events: readonly ClusterEvent[],
): Absence | undefined {
  const absence = findLastAbsence(nodeId, events);
  return absence && findRejoinTime(absence, events) === undefined ? absence : undefined;
}

/** Returns when an absence ended. Versions before 0.6.0 stored that only as an event of its own. */
export const findRejoinTime = (
  { node, time, until }: Absence,
  events: readonly ClusterEvent[],
): number | undefined =>
  until ??
  events.findLast(
    (event) =>
      event.kind === 'membership' &&
      event.time > time &&
      event.joined.some(({ id }) => id === node.id),
  )?.time;

/**
 * Whether Corosync stopped before or right after it joined. It can exit cleanly then, although no
 * operator asked it to, and so quickly that its own exporter never sees the join.
 */
export function isFailedStart(
  absence: Absence,
  events: readonly ClusterEvent[],
): boolean {
  const earlier = events.filter(({ time }) => time < absence.time);
  const previous = findLastAbsence(absence.node.id, earlier);
  if (absence.kind !== 'shutDown' || previous === undefined) return false;
  const joinedAt = findRejoinTime(previous, events) ?? Infinity;
  if (joinedAt <= absence.time) return absence.time - joinedAt < FAILED_START_MS;
  // The node has not joined in between, but can have run for long without quorum.
  if (previous.kind === 'isolated' || previous.kind === 'leftUnexpectedly')
    return false;
  const startedAt = previous.restartedAt ?? previous.restartedAfterCrashAt ?? Infinity;
  return absence.time - startedAt < FAILED_START_MS;
}

/** Whether a clean stop of a node follows too many others to be planned work, as in a reboot loop. */
export function isStopLoop(absence: Absence, events: readonly ClusterEvent[]): boolean {
  const isStopOfNode = (each: Absence): boolean =>
    explainAbsence(each).isPlanned && !each.wasClusterStopped;
  const stops = listDeparturesOfNode(absence.node, events)
    .filter(({ time }) => Math.abs(absence.time - time) < 1000 * HOUR_SECONDS)
    .map(getAbsence)
    .filter(isStopOfNode);
  return isStopOfNode(absence) && stops.length > MAX_PLANNED_STOPS;
}

/**
 * Whether a node is away after a clean shutdown of its Corosync. That evidence expires when the
 * local node leaves too, because it cannot know whether the other one has started meanwhile.
 */
export function wasShutDownCleanly(
  nodeId: number,
  {
    events,
    localId,
  }: {
    readonly events: readonly ClusterEvent[];
    readonly localId?: number | undefined;
  },
): boolean {
  const absence = findOpenAbsence(nodeId, events);
  const ownDepartureAt = findLastAbsence(localId, events)?.time ?? -Infinity;
  return absence?.kind === 'shutDown' && absence.time > ownDepartureAt;
}

/** Whether a node is away after leaving without a clean shutdown. */
export function hasLeftUnexpectedly(
  nodeId: number,
  events: readonly ClusterEvent[],
): boolean {
  const kind = findOpenAbsence(nodeId, events)?.kind;
  return kind !== undefined && kind !== 'shutDown' && kind !== 'left';
}
