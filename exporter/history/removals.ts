// Dates the removal of a machine, and corrects the derived events until the records about that
// machine are closed. See "Reused node IDs" in docs/development/design/event-history.md.

import { findRejoinTime } from '../model/absence-lookup.ts';
import {
  type ClusterEvent,
  getAbsence,
  getDepartedNode,
  isNodeDeparture,
  isNodeFailure,
  type NodeDepartureEvent,
  type NodeFailureEvent,
} from '../model/event.ts';
import {
  getRingId,
  isRecordedByLocalNode,
  type MembershipRecord,
} from '../model/membership-record.ts';
import type { Node } from '../model/node.ts';
import { bootId } from './clocks/clock.ts';
import { CLOCK_SKEW_TOLERANCE_MS } from './clocks/clock-offset.ts';
import type { DerivedMembershipEvents } from './explaining/derive-events.ts';
import {
  createRingHasMemberPredicate,
  type ReconstructedRing,
} from './explaining/rings.ts';

/** How long after the start of Corosync an exporter can still have the previous nodelist. */
const NODELIST_DELAY_MS = 30_000;

/** The end of a machine's use of a node ID. */
export interface Removal {
  /** When the exporter noticed the removal. An estimate if that was before its last restart. */
  readonly time: number;
  /** Set if the removal happened while the local node or its exporter was away. */
  readonly missedDuring?: LocalAbsence | undefined;
}

interface LocalAbsence {
  readonly since: number;
  readonly wasCleanStop: boolean;
  /** The last ring that the local node shared with another node before the absence. */
  readonly lastRingId: string | undefined;
}

/** The removals whose records are still open, by node ID. */
export type Removals = ReadonlyMap<number, Removal>;

/** Dates a removal that has just been found. `isStart`: the exporter or Corosync has just started. */
export function dateRemoval(
  id: number,
  localRecords: readonly MembershipRecord[],
  isStart: boolean,
): Removal {
  const time = estimateEarlierRemoval(id, localRecords);
  if (time !== undefined)
    return { time, missedDuring: findEarlierAbsence(id, localRecords) };
  return {
    time: Date.now(),
    missedDuring: isStart ? describeAbsence(localRecords, bootId) : undefined,
  };
}

/** Describes the absence that has followed these local records. */
function describeAbsence(
  before: readonly MembershipRecord[],
  nextBootId: string,
): LocalAbsence | undefined {
  const last = before.at(-1);
  if (!last) return undefined;
  const lastRing = before.findLast(({ members }) => members.length > 1);
  return {
    since: last.startedAt + last.durationMs,
    wasCleanStop:
      last.corosyncStopped ||
      (last.exitedForShutdown !== undefined && last.bootId !== nextBootId),
    lastRingId: lastRing && getRingId(lastRing),
  };
}

/** For a removal that was noticed before the exporter's last restart, returns the local absence in which it happened. */
function findEarlierAbsence(
  id: number,
  localRecords: readonly MembershipRecord[],
): LocalAbsence | undefined {
  const namedIndex = localRecords.map((each) => namesNode(each, id)).lastIndexOf(true);
  const foundIndex = localRecords.findIndex(
    ({ memberNames }, i) => i > namedIndex && memberNames?.[id] === `${id}`,
  );
  const start = localRecords
    .slice(namedIndex + 1, foundIndex + 1)
    .find(({ startMissed }) => startMissed);
  return (
    start &&
    describeAbsence(localRecords.slice(0, localRecords.indexOf(start)), start.bootId)
  );
}

/**
 * Estimates when a node was removed, if the last records no longer name it. That can be years
 * before the exporter's start.
 */
function estimateEarlierRemoval(
  id: number,
  localRecords: readonly MembershipRecord[],
): number | undefined {
  const records = localRecords.filter(({ memberNames }) => memberNames);
  const index = records.map((each) => namesNode(each, id)).lastIndexOf(true);
  const next = records[index + 1];
  if (!next) return undefined;
  // Before version 1.0.2, a name could remain in the records until Corosync had been restarted,
  // and its nodelist had been read.
  const restartIndex = records
    .slice(0, index + 2)
    .findIndex(
      ({ startMissed, startedAt }, i) =>
        startMissed &&
        Math.abs(next.startedAt - startedAt) < NODELIST_DELAY_MS &&
        records.slice(i).every(({ members }) => !members.includes(id)),
    );
  const beforeRestart =
    next.memberNames?.[id] === undefined ? records[restartIndex - 1] : undefined;
  const { startedAt, durationMs } = beforeRestart ?? next;
  // Date the removal before the end of that ring, so that the node is not included in what ended
  // it, such as a stop of the cluster. The margin is for peers that date that end a little earlier.
  return startedAt + Math.max(0, durationMs - CLOCK_SKEW_TOLERANCE_MS);
}

const namesNode = ({ memberNames }: MembershipRecord, id: number): boolean =>
  (memberNames?.[id] ?? `${id}`) !== `${id}`;

/** Returns the local record of the first quorate ring in which all removals were known. */
export function findFirstRingAfterRemovals(
  removals: Removals,
  records: readonly MembershipRecord[],
): MembershipRecord | undefined {
  const ids = [...removals.keys()];
  const lastPosition = Math.max(
    ...records
      .filter((each) =>
        ids.some((id) => each.members.includes(id) || namesNode(each, id)),
      )
      .map(({ position }) => position),
  );
  return records
    .filter(isRecordedByLocalNode)
    .find(
      ({ position, quorate, memberNames }) =>
        position > lastPosition && quorate && memberNames,
    );
}

/** Ends the open absences of removed machines, which never return. */
export const endAbsencesOfRemovedNodes = (
  timeline: readonly ClusterEvent[],
  removals: Removals,
): readonly ClusterEvent[] =>
  timeline.map((event) => {
    if (!isNodeDeparture(event)) return event;
    const removal = removals.get(getDepartedNode(event).id);
    return removal && findRejoinTime(getAbsence(event), timeline) === undefined
      ? { ...event, until: Math.max(removal.time, event.time) }
      : event;
  });

/**
 * Drops the failures that are only presumed, if they fall into an absence of the local node during
 * which a machine was removed. A removed machine is then listed as having left.
 *
 * For example, node1 is stopped, and then node3 is stopped and removed. node1 has no sign that
 * node3 shut down cleanly, and may never get one: node3 does not return, and node2 may have closed
 * its records.
 */
export function dropPresumedFailures(
  derived: DerivedMembershipEvents,
  removals: Removals,
  records: readonly MembershipRecord[],
): DerivedMembershipEvents {
  const findReturnTime = (stopAt: number): number =>
    records.find(
      (each) => isRecordedByLocalNode(each) && each.quorate && each.startedAt > stopAt,
    )?.startedAt ?? Infinity;
  const peerRecords = records.filter(
    (each) => !isRecordedByLocalNode(each) && !removals.has(each.nodeId),
  );
  const localNodeId = records.find(isRecordedByLocalNode)?.nodeId;
  const isEndUnreported = (ringId: string | undefined): boolean => {
    const ofRing = peerRecords.filter((each) => getRingId(each) === ringId);
    return ofRing.length > 0 && !ofRing.some(hasEnded);
  };
  const lacksEvidence = ({ node, time, noticed = time }: NodeFailureEvent): boolean =>
    [...removals.values()]
      .flatMap(({ missedDuring }) => missedDuring ?? [])
      .some(
        ({ since, wasCleanStop, lastRingId }) =>
          since < noticed &&
          time < findReturnTime(since) + CLOCK_SKEW_TOLERANCE_MS &&
          (wasCleanStop || (node.id !== localNodeId && isEndUnreported(lastRingId))),
      );
  const departures = derived.departures.flatMap((event): NodeDepartureEvent | [] => {
    if (!isNodeFailure(event) || !lacksEvidence(event) || wasObserved(event, records))
      return event;
    const { id, node } = event;
    if (!removals.has(node.id)) return [];
    // Keep a departure for a removed machine. It separates that machine's events from those of the
    // next one with its ID.
    const lastRing = derived.rings.findLast(createRingHasMemberPredicate(node.id));
    const time = Math.min(event.time, lastRing?.lastSeenAt ?? Infinity);
    return { id, time, kind: 'membership', joined: [], left: [node] };
  });
  return { ...derived, departures };
}

/**
 * Withdraws what only a peer could confirm about an absence of the local node, for records that are
 * closed before any peer has sent its own. A presumed crash becomes "left", and a loss of quorum
 * becomes that of the local node.
 */
export function withdrawUnconfirmedClaims(
  derived: DerivedMembershipEvents,
  removals: Removals,
  localNode: Node,
): DerivedMembershipEvents {
  const ringIds = [...removals.values()].map(
    ({ missedDuring }) => missedDuring?.lastRingId,
  );
  const lastSharedRings = derived.rings.filter(
    ({ id, records }) =>
      ringIds.includes(id) &&
      !records.some((each) => !isRecordedByLocalNode(each) && hasEnded(each)),
  );
  const findStart = (
    lacksEvidence: (rings: readonly ReconstructedRing[]) => boolean,
  ): number =>
    lastSharedRings.find(({ index }) =>
      lacksEvidence(derived.rings.slice(0, index + 1)),
    )?.startedAt ?? Infinity;
  const unreportedSince = findStart(
    (rings) => !haveAllPeersReported(rings, removals, localNode),
  );
  const quorumUnknownSince = Math.min(
    unreportedSince,
    findStart((rings) => wereRemovedNodesMajority(rings, removals)),
  );
  const departures = derived.departures.map((event): NodeDepartureEvent => {
    const isOwnFailure = isNodeFailure(event) && event.node.id === localNode.id;
    if (!isOwnFailure || event.time <= unreportedSince || event.ring !== undefined)
      return event;
    const { id, time, until, node, resources } = event;
    return { id, time, until, resources, kind: 'membership', joined: [], left: [node] };
  });
  const quorumChanges = derived.quorumChanges.map((event) =>
    event.kind === 'quorum' && !event.quorate && event.time > quorumUnknownSince
      ? { ...event, from: { id: localNode.id, name: localNode.name, time: event.time } }
      : event,
  );
  return { ...derived, departures, quorumChanges };
}

/** Whether each remaining peer has sent the end of its last ring among these rings. */
function haveAllPeersReported(
  rings: readonly ReconstructedRing[],
  removals: Removals,
  localNode: Node,
): boolean {
  const peerIds = [...collectMembers(rings)].filter(
    (id) => id !== localNode.id && !removals.has(id),
  );
  const hasReported = (id: number): boolean | undefined =>
    rings
      .findLast(createRingHasMemberPredicate(id))
      ?.records.some((each) => each.nodeId === id && hasEnded(each));
  return peerIds.length > 0 && peerIds.every(hasReported);
}

/** Whether the removed members of the last ring were enough to keep quorum, at one vote for each node. */
function wereRemovedNodesMajority(
  rings: readonly ReconstructedRing[],
  removals: Removals,
): boolean {
  const removed = collectMembers(rings.slice(-1)).intersection(removals);
  return 2 * removed.size > collectMembers(rings).union(removals).size;
}

const collectMembers = (rings: readonly ReconstructedRing[]): Set<number> =>
  new Set(rings.flatMap(({ members }) => members));

/** Whether a node was seen to leave unannounced, or has itself reported the end of its boot. */
function wasObserved(
  { node, ring, died }: NodeFailureEvent,
  records: readonly MembershipRecord[],
): boolean {
  const hasWitness = records.some(({ position, departures, corosyncRestarted }) => {
    const departure = position === ring && !corosyncRestarted && departures?.[node.id];
    return departure && !departure.shutdownSignal;
  });
  const [last] = records
    .filter((each) => each.bootId === node.boot)
    .sort((a, b) => b.position - a.position);
  // An exporter that was stopped earlier does not know how the boot has ended.
  if (last?.exitedForShutdown === false) return hasWitness;
  return hasWitness || (died === true && last !== undefined && hasEnded(last));
}

/** A peer sends its current record without a duration, and again once that has ended. */
const hasEnded = ({ durationMs }: MembershipRecord): boolean => durationMs > 0;
