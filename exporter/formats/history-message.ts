// Serializes the history's part of a peer message, with the keys that were released.

import type { MembershipRecord } from '../history/membership-record.ts';
import type { ClusterEvent } from '../model/event.ts';
import type { ReceivedPeerHistory, WirePeerHistory } from '../model/history-sync.ts';
import {
  parseMembershipRecord,
  serializeMembershipRecord,
} from './membership-record.ts';

/** The events and membership records in one peer message, after parsing. */
export interface ParsedPeerHistory {
  readonly events: readonly ClusterEvent[];
  /**
   * The peer's records of Corosync memberships. Undefined if the peer runs a version before
   * 0.6.0.
   */
  readonly records: readonly MembershipRecord[] | undefined;
  /** When the message was sent, on the peer's clock. */
  readonly sentAt?: number | undefined;
  /** When the message arrived, on the local monotonic clock. */
  readonly receivedAtMonotonicMs?: number | undefined;
  readonly bootId: string | undefined;
  /** How often the peer's wall clock has been stepped. */
  readonly clockSteps?: number | undefined;
}

/**
 * Converts events and membership records to the wire format in which they are sent to the
 * other exporters.
 */
export function serializePeerHistory({
  events,
  records,
  bootId,
}: ParsedPeerHistory): WirePeerHistory {
  return {
    news: events.length > 0 ? events : undefined,
    stays: records?.map(serializeMembershipRecord),
    boot: bootId,
  };
}

/**
 * Parses the events and membership records in a message from another exporter. Malformed
 * records are skipped.
 */
export function parsePeerHistory({
  news,
  stays,
  clock,
  boot,
  clockSteps,
  receivedAtMonotonicMs,
}: ReceivedPeerHistory): ParsedPeerHistory {
  return {
    events: news ?? [],
    records: stays?.flatMap((value) => parseMembershipRecord(value) ?? []),
    sentAt: clock,
    receivedAtMonotonicMs,
    bootId: boot,
    clockSteps,
  };
}
