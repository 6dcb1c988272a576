/**
 * A number that orders memberships. Its integer part is Corosync's ring sequence number.
 * Quorum can be lost or gained within one ring, for example through a quorum device, and
 * each such change adds a fraction. Positions are stored, sent to peers and part of event
 * IDs, so the encoding must not change.
 */
export type FractionalRingSequence = number;

/**
 * The fraction that each quorum change within one ring adds to the ring's sequence number. It
 * is a power of two, so that sums are exact in floating point.
 */
const QUORUM_CHANGE_STEP = 1 / 64;

/**
 * Returns Corosync's integer ring sequence number, without the fraction that the exporter
 * adds for quorum changes.
 */
export const getRingSequence = (position: FractionalRingSequence): number =>
  Math.floor(position);

/**
 * Adds the fraction for one quorum change to a ring sequence number. It orders the records
 * when quorum changes but the ring does not.
 */
export const advanceRingSequenceForQuorumChange = (
  position: FractionalRingSequence,
): FractionalRingSequence => position + QUORUM_CHANGE_STEP;
