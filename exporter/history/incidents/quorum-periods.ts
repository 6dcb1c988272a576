// Measures the losses of quorum that the timeline lists. The events alone do not suffice: an
// isolated node derives "Quorum lost" too, and an exporter that starts dates a ring too late.

import {
  type ClusterEvent,
  isNodeFailure,
  type PeriodWithoutQuorum,
  type QuorumPeriodsByEvent,
} from '../../model/event.ts';
import type { Node } from '../../model/node.ts';
import { bootId } from '../clock.ts';
import { MIN_CORRECTED_CLOCK_OFFSET_MS } from '../exchanging/clock-offset.ts';
import { createPastNodeResolver } from '../explaining/node-names.ts';
import {
  type ReconstructedRing,
  reconstructRingsFromRecords,
  ringsShareABootId,
} from '../explaining/rings.ts';
import type { MembershipRecord } from '../membership-record.ts';

/** How far apart the nodes can lose quorum for the cluster's loss to have one beginning. */
const MAX_START_SPREAD_MS = 2_000;

/** What the records of one node show about a loss of quorum whose beginning it observed. */
interface WitnessedLoss {
  /** The node's first record without quorum. */
  readonly first: MembershipRecord;
  /** Its next record with quorum, if one is known. */
  readonly regained: MembershipRecord | undefined;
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
    time: number,
  ): PeriodWithoutQuorum[] =>
    losses.flatMap(({ first, regained, hasGap, wasRestarted }) => {
      // Only the local node is known to be still running.
      const isMeasurable = regained
        ? regained.startedAt >= first.startedAt
        : first.bootId === bootId;
      if (wasRestarted || !isMeasurable || measured.has(first)) return [];
      measured.add(first);
      return {
        node: resolvePastNode(first.nodeId, lastRing),
        memberIds: lastRing.members,
        startedAt: regained ? time : first.startedAt,
        durationMs: regained && regained.startedAt - first.startedAt,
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
    const periods =
      isQuorumLoss(event) &&
      regainedAt !== undefined &&
      coversCluster(losses, lastRing, laterRings)
        ? [measureCluster(losses, event.time, regainedAt)]
        : measureNodes(losses, lastRing, event.time);
    periodsByEvent.set(event, periods);
  }
  return periodsByEvent;
}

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
  const getDistanceMs = ({ startedAt }: ReconstructedRing): number =>
    Math.abs(startedAt - event.time);
  const [first] = rings
    .filter(
      (ring) => !ring.quorate && getDistanceMs(ring) < MIN_CORRECTED_CLOCK_OFFSET_MS,
    )
    .sort((a, b) => getDistanceMs(a) - getDistanceMs(b));
  return (
    first &&
    rings
      .slice(0, first.index)
      .filter((ring) => ring.quorate && ringsShareABootId(ring, first))
      .at(-1)
  );
}

function findWitnessedLoss(
  last: MembershipRecord,
  laterRings: readonly ReconstructedRing[],
): WitnessedLoss | undefined {
  const own: MembershipRecord[] = [];
  for (const { records } of laterRings) {
    own.push(...records.filter(({ nodeId }) => nodeId === last.nodeId));
    if (own.at(-1)?.quorate) break;
  }
  const followsRestart = (record: MembershipRecord): boolean =>
    record.bootId !== last.bootId || record.corosyncRestarted === true;
  const [first] = own;
  if (!first || first.quorate || first.startMissed || followsRestart(first))
    return undefined;
  return {
    first,
    regained: own.find(({ quorate }) => quorate),
    hasGap: own.some(({ startMissed }) => startMissed),
    wasRestarted: own.some(followsRestart),
  };
}

/**
 * Whether every node that had quorum before or after a loss has recorded that loss. Any other
 * node may have had quorum meanwhile, with a quorum device even on its own.
 */
function coversCluster(
  losses: readonly WitnessedLoss[],
  lastRing: ReconstructedRing,
  laterRings: readonly ReconstructedRing[],
): boolean {
  const nextRing = laterRings.find(({ quorate }) => quorate);
  return (
    nextRing !== undefined &&
    [...lastRing.members, ...nextRing.members].every((id) =>
      losses.some(({ first }) => first.nodeId === id),
    )
  );
}

function measureCluster(
  losses: readonly WitnessedLoss[],
  lostAt: number,
  regainedAt: number,
): PeriodWithoutQuorum {
  const starts = losses.map(({ first }) => first.startedAt);
  return {
    node: undefined,
    memberIds: losses.map(({ first }) => first.nodeId),
    startedAt: lostAt,
    durationMs: regainedAt - lostAt,
    isUpperBound:
      Math.max(...starts) - Math.min(...starts) > MAX_START_SPREAD_MS ||
      losses.some(
        ({ regained, hasGap, wasRestarted }) => !regained || hasGap || wasRestarted,
      ),
  };
}
