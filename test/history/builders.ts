import type { EventHistory } from '../../exporter/history/history.ts';
import type { MembershipChange } from '../../exporter/history/recording/membership-log.ts';
import type { MembershipRecord } from '../../exporter/model/membership-record.ts';
import type {
  ReceivedPeerHistory,
  SharedHistory,
} from '../../exporter/model/shared-history.ts';

/** Builds a quorate membership that the local node enters now. */
export const buildEntry = (
  sequence: number,
  members: readonly number[],
): MembershipChange => ({
  sequence,
  representative: 1,
  members,
  quorate: true,
  startedAt: Date.now(),
});

/** Builds a peer's record of a quorate membership that begins now. */
export const buildPeerRecord = (
  nodeId: number,
  position: number,
  members: readonly number[],
  bootId: string,
): MembershipRecord => ({
  position,
  representative: 1,
  members,
  quorate: true,
  nodeId,
  bootId,
  startedAt: Date.now(),
  durationMs: 0,
});

/** Builds a peer message that contains only membership records. */
export const buildSync = (records: readonly MembershipRecord[]): SharedHistory => ({
  events: [],
  records,
});

/** Passes one message of each peer to a history, and returns what that history then shares. */
export function exchange(
  history: EventHistory,
  messages: Readonly<Record<number, ReceivedPeerHistory>> = {},
  now = 0,
): SharedHistory {
  for (const [nodeId, message] of Object.entries(messages))
    history.receive(Number(nodeId), message, now);
  history.reportDerivedEvents();
  return history.getSharedHistory();
}
