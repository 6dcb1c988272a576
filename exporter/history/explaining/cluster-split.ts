import {
  createRingHasMemberPredicate,
  type ReconstructedRing,
  ringsShareAMember,
} from './rings.ts';

/**
 * How long the other nodes must have had quorum without a node, after a network failure that
 * separated them too, before that node counts as failed. Links do not all fail or recover at
 * the same moment, and spanning tree can block a switch port for 50 seconds.
 */
export const REJOIN_AFTER_SPLIT_GRACE_MS = 60_000;

/**
 * Whether nodes other than `nodeId` lost quorum because they could not reach each other.
 * `lastRing` is their last quorate ring with that node, and `laterRings` are the rings up to
 * and including its return. Only a split that began before `until` counts. A node is assumed to have
 * kept running unless a record shows otherwise, because its own records arrive only after it has rejoined.
 */
export function wereOtherNodesSplitWithoutQuorum(
  nodeId: number,
  lastRing: ReconstructedRing,
  laterRings: readonly ReconstructedRing[],
  until: number,
): boolean {
  const running = new Set(lastRing.members.filter((id) => id !== nodeId));
  const ringsWithoutQuorum: ReconstructedRing[] = [];
  for (const ring of laterRings) {
    for (const record of ring.records) {
      const hasRestarted =
        record.corosyncRestarted || !lastRing.bootIds.includes(record.bootId);
      const isSplit = !ring.quorate && ring.startedAt < until;
      if (isSplit && !hasRestarted && running.has(record.nodeId))
        ringsWithoutQuorum.push(ring);
      if (hasRestarted) running.delete(record.nodeId);
      for (const [id, { shutdownSignal }] of Object.entries(record.departures ?? {}))
        if (shutdownSignal) running.delete(Number(id));
    }
  }
  return ringsWithoutQuorum.some(
    (ring) =>
      [...running].some((id) => !ring.members.includes(id)) ||
      ringsWithoutQuorum.some((other) => !ringsShareAMember(ring, other)),
  );
}

/**
 * Returns the members of the primary partition that a node left after `lastRing`, if its own side
 * was as large and kept quorum too. Which of the sides is the primary one then means nothing.
 */
export function findEqualPartition(
  nodeId: number,
  lastRing: ReconstructedRing,
  rings: readonly ReconstructedRing[],
  primaryRings: readonly ReconstructedRing[],
): readonly number[] | undefined {
  const own = rings
    .slice(lastRing.index + 1)
    .find(createRingHasMemberPredicate(nodeId));
  const other = primaryRings.find(({ index }) => index > lastRing.index);
  if (!own?.quorate || !other || ringsShareAMember(own, other)) return undefined;
  return own.members.length === other.members.length ? other.members : undefined;
}

/** Whether a ring has lasted for `REJOIN_AFTER_SPLIT_GRACE_MS` at the local time `now`. */
export function hasRingOutlastedRejoinGrace(
  ring: ReconstructedRing,
  rings: readonly ReconstructedRing[],
  now: number,
): boolean {
  // Peers share the duration of a ring only when it has ended.
  const hasEnded = rings
    .slice(ring.index + 1)
    .some((later) => ringsShareAMember(ring, later));
  return (
    (hasEnded ? ring.lastSeenAt : now) - ring.startedAt >= REJOIN_AFTER_SPLIT_GRACE_MS
  );
}
