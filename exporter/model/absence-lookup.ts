import type { CorosyncState } from '../corosync/state.ts';
import { sh } from '../util/shell.ts';
import { HOUR_SECONDS } from '../util/time.ts';
import { type Absence, explainAbsence } from './absence.ts';
import {
  type ClusterEvent,
  getAbsence,
  getDepartedNode,
  isNodeDeparture,
} from './event.ts';
import { wrapCommandInSshIfRemote } from './node.ts';
import { listDeparturesOfNode } from './node-departures.ts';

/** Corosync exits within this time of joining if its corosync.conf is older than the cluster's. */
const FAILED_START_MS = 10_000;
/** The most clean stops of one node within an hour that count as planned work. */
export const MAX_PLANNED_STOPS = 3;

/** The scheduler logs why it fences a node, but only on the node that is the DC at that time. */
const SHOW_FENCING_DECISIONS = "journalctl -u pacemaker --grep='will be fenced'";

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
  const joinedAt = previous && (findRejoinTime(previous, events) ?? Infinity);
  return (
    absence.kind === 'shutDown' &&
    joinedAt !== undefined &&
    absence.time - joinedAt < FAILED_START_MS
  );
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
  { events, localId }: Pick<CorosyncState, 'events' | 'localId'>,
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

/** Says when something happened, like "at 03:12 UTC". After a day, the date comes first. */
export function describeMoment(time: number, now: number): string {
  const iso = new Date(time).toISOString();
  const date = now - time >= 24 * HOUR_SECONDS * 1000 ? `on ${iso.slice(0, 10)} ` : '';
  return `${date}at ${iso.slice(11, 16)} UTC`;
}

/** Returns the explanation of an absence as the cause of a problem. */
export function describeAbsence(absence: Absence, now: number): string {
  const { describe, detail, namesOnlyFencing } = explainAbsence(absence);
  const { name } = absence.node;
  const moment = describeMoment(absence.time, now);
  const text = namesOnlyFencing
    ? describe(`${name}, which left ${moment},`)
    : `${moment}, ${describe(name)}`;
  return detail ? `${text} (${detail})` : text;
}

/**
 * Returns a read-only command that shows more about an absence, for the node `localId`. A node
 * can be a member again before its history has arrived and has ended the absence.
 */
export function suggestCommandForAbsence(
  absence: Absence,
  localId: number | undefined,
  isMember = false,
): string {
  const { node, kind, until, journalBootId, failedStop, failedResource } = absence;
  // Only a node that is back can show whether it has rebooted.
  const isBack =
    isMember || until !== undefined || kind === 'crashed' || kind === 'isolated';
  const { reason, isPlanned } = explainAbsence(absence);
  const runOnNode = (command: string) =>
    wrapCommandInSshIfRemote(node, localId, command);
  if (isPlanned) return runOnNode('systemctl status corosync');
  // After a reboot, the end of the earlier boot shows the failed operation.
  const hasOperationFailed =
    reason === 'fencedAfterFailedStop' || reason === 'fencedAfterFailure';
  if (hasOperationFailed && kind !== 'crashed') {
    const command = sh`journalctl -u pacemaker --since=-1h --grep=${failedStop ?? failedResource}`;
    return isBack ? runOnNode(command) : command;
  }
  if (reason === 'lostContact')
    return 'journalctl -u corosync --since=-1h   # compare it with the other side';
  const showFencing = sh`stonith_admin --history ${node.name} --verbose`;
  const hint = isBack ? '' : `. If ${node.name} stays away, look at its console`;
  if (reason === 'fencedOnRequest')
    return `${showFencing}   # shows the program that asked${hint}`;
  if (reason === 'fenced' || reason === 'leftAndFenced' || reason === 'terminated')
    return `${showFencing}; ${SHOW_FENCING_DECISIONS}   # repeat the second command on each node${hint}`;
  if (!isBack && node.id !== localId)
    return `${sh`ping -c 3 ${node.name}`}   # if it does not answer, look at its console`;
  if (kind !== 'crashed') return runOnNode('journalctl -u corosync --since=-1h');
  return journalBootId === undefined
    ? `${runOnNode('journalctl --list-boots')}   # find the boot that ended then`
    : `${runOnNode(sh`journalctl --boot=${journalBootId} --lines=100`)}   # the end of that boot`;
}
