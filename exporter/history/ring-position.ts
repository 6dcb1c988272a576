/**
 * A number that orders memberships. Its integer part is Corosync's ring sequence number.
 * Quorum can be lost or gained within one ring, for example through a quorum device, and
 * each such change adds a fraction. Positions are stored, sent to peers and part of event
 * IDs, so the encoding must not change.
 */
export type RingPosition = number;

/** A power of two, so that sums are exact in floating point. */
const QUORUM_CHANGE_STEP = 1 / 64;

/** Returns Corosync's ring sequence number for a position. */
export const getRingSequence = (position: RingPosition): number => Math.floor(position);

/** Returns the position that follows when quorum changes but the ring does not. */
export const advanceForQuorumChange = (position: RingPosition): RingPosition =>
  position + QUORUM_CHANGE_STEP;
