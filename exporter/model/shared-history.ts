import type { ClusterEvent } from './event.ts';
import type { MembershipRecord } from './membership-record.ts';

/** The part of its event history that an exporter sends to its peers. */
export interface SharedHistory {
  /** Events that only the sender can observe, such as a scheduling delay, oldest first. */
  readonly events: readonly ClusterEvent[];
  readonly records: readonly MembershipRecord[];
}

/** A history with nothing to send. */
export const NO_SHARED_HISTORY: SharedHistory = { events: [], records: [] };

/** Identifies a node's wall clock. Send times are comparable only while both values stay the same. */
export interface ClockIdentity {
  readonly bootId?: string | undefined;
  /** How often the wall clock has been stepped. */
  readonly clockSteps?: number | undefined;
}

/** What a message of a peer shows about its wall clock. */
export interface PeerClockReading extends ClockIdentity {
  /** When the message was sent, on the peer's clock, in milliseconds since the epoch. */
  readonly sentAt?: number | undefined;
  /** When the message arrived, on the local monotonic clock. */
  readonly receivedAtMonotonicMs?: number | undefined;
}

/** What a peer's report shows about the clocks. */
export interface ReportedClocks extends PeerClockReading {
  /** How many seconds the clocks of other nodes are at least ahead of the peer's, by node ID. */
  readonly clockLeads?: Readonly<Record<number, number>> | undefined;
}

/** The events and membership records in one message of a peer. */
export interface ReceivedPeerHistory extends SharedHistory, PeerClockReading {}

/** What the history learns from the peers in one read. */
export interface PeerHistoryUpdate {
  /** From the current report of each peer, by node ID. */
  readonly clocks: ReadonlyMap<number, ReportedClocks>;
  /** The messages that have arrived since the last read, in order, each after its sender's node ID. */
  readonly messages: readonly (readonly [number, ReceivedPeerHistory])[];
}
