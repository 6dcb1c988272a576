import type { MembershipRecord } from '../../model/membership-record.ts';
import {
  createRingHasMemberPredicate,
  getRecordEnd,
  type ReconstructedRing,
} from './rings.ts';

/** A Corosync ring, with one node's record of it. */
export interface RingWithNodeRecord {
  readonly ring: ReconstructedRing;
  readonly record: MembershipRecord;
}

/** A reboot of a node, or a restart of its Corosync, between two of its membership records. */
export interface NodeRestart {
  /** The last ring that the node recorded before the restart. */
  readonly before: RingWithNodeRecord;
  /** The first ring that the node recorded after the restart. */
  readonly after: RingWithNodeRecord;
  /**
   * The first ring of which the node was a member after the restart. Corosync starts before
   * the exporter, so this can be a ring that only other nodes have recorded.
   */
  readonly firstRingAfter: ReconstructedRing;
}

/**
 * How long before the end of a ring a node's last heartbeat may be, for its exporter to count
 * as having run until the end.
 */
const MAX_HEARTBEAT_AGE_MS = 120_000;

/** Finds a node's restarts. `recorded` are the rings that the node has recorded, in order. */
export function findNodeRestarts(
  recorded: readonly RingWithNodeRecord[],
  rings: readonly ReconstructedRing[],
): readonly NodeRestart[] {
  return recorded.flatMap((before, i): NodeRestart | [] => {
    const after = recorded[i + 1];
    const hasRestarted =
      after &&
      (after.record.bootId !== before.record.bootId || after.record.corosyncRestarted);
    if (!hasRestarted) return [];
    const between = rings.slice(before.ring.index + 1, after.ring.index);
    const candidates = [
      findFirstRingAfterTotalOutage(before, between, after) ?? after.ring,
      findStartOfUnbrokenMembership(after, between),
    ];
    const [firstRingAfter = after.ring] = candidates.sort((a, b) => a.index - b.index);
    return { before, after, firstRingAfter };
  });
}

/**
 * Returns the first ring with the node that formed after all nodes that had been in a ring
 * with it had restarted too, as after a power failure.
 */
function findFirstRingAfterTotalOutage(
  before: RingWithNodeRecord,
  between: readonly ReconstructedRing[],
  after: RingWithNodeRecord,
): ReconstructedRing | undefined {
  const { nodeId, position, exitedForShutdown } = before.record;
  // Position 0 is a heartbeat that was converted from format 1, and precedes all real rings.
  if (position === 0) return undefined;
  const witnessBootIds = new Set(before.ring.bootIds);
  let lastRing = before.ring;
  for (const ring of between.filter(createRingHasMemberPredicate(nodeId))) {
    const hasWitness = ring.records.some(
      (record) => witnessBootIds.has(record.bootId) && !record.corosyncRestarted,
    );
    if (hasWitness) {
      for (const bootId of ring.bootIds) witnessBootIds.add(bootId);
      lastRing = ring;
      continue;
    }
    // A node whose exporter had stopped earlier may have outlived the others. If it is seen
    // to leave later, that is the better estimate.
    const silenceMs = lastRing.lastSeenAt - getRecordEnd(before.ring, before.record);
    const hadExporterStopped =
      exitedForShutdown === false || silenceMs > MAX_HEARTBEAT_AGE_MS;
    const isSeenLeavingLater = [...between, after.ring].some(
      ({ index, records }) =>
        index > ring.index && records.some(({ departures }) => departures?.[nodeId]),
    );
    return hadExporterStopped && isSeenLeavingLater ? undefined : ring;
  }
  return undefined;
}

/**
 * Returns the earliest ring since which other exporters have seen the node as a member without
 * interruption, up to the ring in `after`. The node cannot have restarted in that time.
 */
function findStartOfUnbrokenMembership(
  after: RingWithNodeRecord,
  between: readonly ReconstructedRing[],
): ReconstructedRing {
  const findPredecessor = (ring: ReconstructedRing) => {
    const newestFirst = between.filter(({ index }) => index < ring.index).reverse();
    return ring.records
      .filter(({ startMissed }) => !startMissed)
      .map(({ bootId }) => newestFirst.find(({ bootIds }) => bootIds.includes(bootId)))
      .find((previous) => previous?.members.includes(after.record.nodeId));
  };
  let earliest = after.ring;
  for (let ring = findPredecessor(earliest); ring; ring = findPredecessor(ring))
    earliest = ring;
  return earliest;
}
