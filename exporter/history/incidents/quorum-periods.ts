// Measures the losses of quorum that the timeline lists. The events alone do not suffice: an
// isolated node derives "Quorum lost" too, and an exporter that starts dates a ring too late.

import {
  type ClusterEvent,
  getReturnTime,
  isNodeFailure,
  type PeriodWithoutQuorum,
  type QuorumPeriodsByEvent,
} from '../../model/event.ts';
import type { MembershipRecord } from '../../model/membership-record.ts';
import type { Node } from '../../model/node.ts';
import { bootId } from '../clocks/clock.ts';
import { MIN_CORRECTED_CLOCK_OFFSET_MS } from '../clocks/clock-offset.ts';
import { createPastNodeResolver } from '../explaining/node-names.ts';
import type { RingWithNodeRecord } from '../explaining/node-restarts.ts';
import {
  areSameMembership,
  indexRingsByMembership,
  type ReconstructedRing,
  reconstructRingsFromRecords,
  ringsShareABootId,
} from '../explaining/rings.ts';

/** How far apart the nodes can lose quorum for the cluster's loss to have one beginning. */
const MAX_START_SPREAD_MS = 2_000;

/** What the records of one node show about a loss of quorum whose beginning it observed. */
interface WitnessedLoss {
  /** The node's first record without quorum. */
  readonly first: MembershipRecord;
  readonly firstRing: ReconstructedRing;
  /** When Corosync reported the loss, on the node's clock. */
  readonly lostAt: number;
  /** When Corosync reported quorum again, on the node's clock, if that is known. */
  readonly regainedAt: number | undefined;
  /** Its exporter missed the start of a ring, so quorum can have returned earlier. */
  readonly hasGap: boolean;
  /** The node or its Corosync was restarted before it had quorum again. */
  readonly wasRestarted: boolean;
}

/**
 * Measures each loss of quorum and each isolation whose beginning the records show. `timeline` is
 * ordered newest first.
 */
export function measureQuorumPeriods(
  timeline: readonly ClusterEvent[],
  records: readonly MembershipRecord[],
  resolveNode: (id: number) => Node,
): QuorumPeriodsByEvent {
  const periodsByEvent = new Map<ClusterEvent, readonly PeriodWithoutQuorum[]>();
  if (!timeline.some((event) => isQuorumLoss(event) || isIsolation(event)))
    return periodsByEvent;
  const { rings } = reconstructRingsFromRecords(records, new Map());
  const resolvePastNode = createPastNodeResolver(rings, resolveNode);
  // One loss of a node can have both kinds of event.
  const measured = new Set<MembershipRecord>();
  const measureNodes = (
    losses: readonly WitnessedLoss[],
    lastRing: ReconstructedRing,
    getStart: (firstRing: ReconstructedRing) => number,
  ): PeriodWithoutQuorum[] =>
    losses.flatMap(({ first, firstRing, lostAt, regainedAt, hasGap, wasRestarted }) => {
      const isOver = regainedAt !== undefined;
      // Only the local node is known to be still running.
      const isMeasurable = isOver
        ? regainedAt >= first.startedAt
        : first.bootId === bootId;
      if (wasRestarted || !isMeasurable || measured.has(first)) return [];
      measured.add(first);
      return {
        node: resolvePastNode(first.nodeId, lastRing),
        memberIds: lastRing.members,
        startedAt: isOver ? getStart(firstRing) : lostAt,
        durationMs: isOver ? Math.max(0, regainedAt - lostAt) : undefined,
        isUpperBound: hasGap,
      };
    });

  let regainedAt: number | undefined;
  for (const event of timeline) {
    if (event.kind === 'quorum' && event.quorate) regainedAt = event.time;
    const lastRing = findLastQuorateRing(event, rings);
    if (!lastRing) continue;
    const laterRings = rings.slice(lastRing.index + 1);
    const losses = lastRing.records
      .filter(({ nodeId }) => !isNodeFailure(event) || nodeId === event.node.id)
      .flatMap((record) => findWitnessedLoss(record, laterRings) ?? []);
    // The event's time has the better clock correction. An isolation is dated before any wait.
    const includedWaitMs = isQuorumLoss(event)
      ? Math.min(...losses.map(({ firstRing }) => getWaitMs(firstRing)))
      : 0;
    const getStart = (firstRing: ReconstructedRing): number =>
      areSameMembership(lastRing, firstRing)
        ? firstRing.quorumReportedAt
        : event.time + getWaitMs(firstRing) - includedWaitMs;
    const periods =
      isQuorumLoss(event) &&
      regainedAt !== undefined &&
      coversCluster(losses, lastRing, rings)
        ? [measureCluster(losses, event.time, regainedAt)]
        : measureNodes(losses, lastRing, getStart);
    periodsByEvent.set(event, periods);
  }
  // If a quorum device moves its vote during a split, the side that loses it gets no event.
  const failures = timeline.filter(isNodeFailure);
  const listSameMembership = indexRingsByMembership(rings);
  for (const lastRing of rings.filter(({ quorate }) => quorate)) {
    const next = listSameMembership(lastRing).find(
      ({ index }) => index > lastRing.index,
    );
    const split =
      next &&
      failures.find(
        (each) => each.time <= next.startedAt && next.startedAt < getReturnTime(each),
      );
    if (!split) continue;
    const losses = lastRing.records.flatMap(
      (record) => findWitnessedLoss(record, rings.slice(next.index)) ?? [],
    );
    periodsByEvent.set(split, [
      ...(periodsByEvent.get(split) ?? []),
      ...measureNodes(losses, lastRing, () => next.quorumReportedAt),
    ]);
  }
  return periodsByEvent;
}

const getWaitMs = (ring: ReconstructedRing): number =>
  ring.quorumReportedAt - ring.startedAt;

const isQuorumLoss = (event: ClusterEvent): boolean =>
  event.kind === 'quorum' && !event.quorate && !event.from;

const isIsolation = (event: ClusterEvent): boolean =>
  isNodeFailure(event) && event.evidence?.ownRecord === 'isolated';

/** Returns the ring that a loss of quorum or an isolation ended, unless its records are gone. */
function findLastQuorateRing(
  event: ClusterEvent,
  rings: readonly ReconstructedRing[],
): ReconstructedRing | undefined {
  // The ID of a derived departure names the node's last ring, in a frozen form.
  if (isIsolation(event))
    return rings.find(
      ({ id, quorate }) => quorate && event.id?.endsWith(` after ${id}`),
    );
  if (!isQuorumLoss(event)) return undefined;
  // The timeline also corrects small offsets of the peers' clocks, so the times can differ.
  const getDistanceMs = ({ quorumReportedAt }: ReconstructedRing): number =>
    Math.abs(quorumReportedAt - event.time);
  const [first] = rings
    .filter(
      (ring) => !ring.quorate && getDistanceMs(ring) < MIN_CORRECTED_CLOCK_OFFSET_MS,
    )
    .sort((a, b) => getDistanceMs(a) - getDistanceMs(b));
  return (
    first &&
    rings
      .slice(0, first.index)
      .findLast((ring) => ring.quorate && ringsShareABootId(ring, first))
  );
}

function findWitnessedLoss(
  last: MembershipRecord,
  laterRings: readonly ReconstructedRing[],
): WitnessedLoss | undefined {
  const own: RingWithNodeRecord[] = [];
  for (const ring of laterRings) {
    for (const record of ring.records)
      if (record.nodeId === last.nodeId) own.push({ ring, record });
    if (own.at(-1)?.record.quorate) break;
  }
  const followsRestart = ({ record }: RingWithNodeRecord): boolean =>
    record.bootId !== last.bootId || record.corosyncRestarted === true;
  const getReportTime = ({ ring, record }: RingWithNodeRecord): number =>
    record.startedAt + getWaitMs(ring);
  const [first] = own;
  if (
    !first ||
    first.record.quorate ||
    first.record.startMissed ||
    followsRestart(first)
  )
    return undefined;
  const regained = own.find(({ record }) => record.quorate);
  return {
    first: first.record,
    firstRing: first.ring,
    lostAt: getReportTime(first),
    regainedAt: regained && getReportTime(regained),
    hasGap: own.some(({ record }) => record.startMissed),
    wasRestarted: own.some(followsRestart),
  };
}

/**
 * Whether every node that can have had quorum meanwhile has recorded a loss. A quorum device can
 * give its vote to absent nodes, so they are ruled out only if a majority has broken up.
 */
function coversCluster(
  losses: readonly WitnessedLoss[],
  lastRing: ReconstructedRing,
  rings: readonly ReconstructedRing[],
): boolean {
  const nextRing = rings.slice(lastRing.index + 1).find(({ quorate }) => quorate);
  if (!nextRing) return false;
  const knownIds = new Set([
    ...rings.slice(0, lastRing.index + 1).flatMap(({ members }) => members),
    ...lastRing.records.flatMap(({ memberNames = {} }) =>
      Object.keys(memberNames).map(Number),
    ),
  ]);
  const hasMajorityBrokenUp =
    2 * lastRing.members.length > knownIds.size &&
    !losses.some(({ firstRing }) => areSameMembership(lastRing, firstRing));
  return [
    ...(hasMajorityBrokenUp ? lastRing.members : knownIds),
    ...nextRing.members,
  ].every((id) => losses.some(({ first }) => first.nodeId === id));
}

function measureCluster(
  losses: readonly WitnessedLoss[],
  lostAt: number,
  regainedAt: number,
): PeriodWithoutQuorum {
  const starts = losses.map((each) => each.lostAt);
  return {
    node: undefined,
    memberIds: losses.map(({ first }) => first.nodeId),
    startedAt: lostAt,
    durationMs: regainedAt - lostAt,
    isUpperBound:
      Math.max(...starts) - Math.min(...starts) > MAX_START_SPREAD_MS ||
      losses.some(
        (each) => each.regainedAt === undefined || each.hasGap || each.wasRestarted,
      ),
  };
}
