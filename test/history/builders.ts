import { serializePeerHistory } from '../../exporter/formats/history-message.ts';
import type { EventHistory } from '../../exporter/history/history.ts';
import type { MembershipRecord } from '../../exporter/history/membership-record.ts';
import type { MembershipChange } from '../../exporter/history/recording/membership-log.ts';
import type {
  ReceivedPeerHistory,
  WirePeerHistory,
} from '../../exporter/model/history-sync.ts';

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
export const buildSync = (records: readonly MembershipRecord[]): WirePeerHistory =>
  serializePeerHistory({ events: [], records, bootId: undefined });

/** Passes one message of each peer to a history, and returns what that history then shares. */
export function exchange(
  history: EventHistory,
  messages: Readonly<Record<number, ReceivedPeerHistory>> = {},
  now = 0,
): WirePeerHistory {
  for (const [nodeId, message] of Object.entries(messages))
    history.receive(Number(nodeId), message, now);
  history.reportDerivedEvents();
  return history.getSharedHistory(Object.values(messages).some(({ stays }) => !stays));
}
