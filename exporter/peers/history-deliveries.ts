import { getEventId } from '../formats/event-id.ts';
import {
  type ClusterEvent,
  getDepartureKind,
  isNodeDeparture,
} from '../model/event.ts';
import { getFencingEvidence } from '../model/fencing-reason.ts';
import {
  getMembershipRecordKey,
  type MembershipRecord,
} from '../model/membership-record.ts';
import type { NodeReportSharedWithPeers } from '../model/peers.ts';
import type { SharedHistory } from '../model/shared-history.ts';
import { memoizeByObjectIdentity } from '../util/memoize.ts';

/**
 * How long before an exporter leaves the group a delivery to it is in doubt. Its node may have
 * been cut off already, or have failed before the message reached its disk.
 */
const DOUBTFUL_PERIOD_MS = 120_000;

/** The unit in which the history is sent: a membership record or an event. */
export type HistoryItem = MembershipRecord | ClusterEvent;

/** The reports of the other exporters in the group, by node ID. */
type Peers = ReadonlyMap<number, NodeReportSharedWithPeers>;

interface Recipient {
  /** Identifies the exporter's process. A new one may have lost its history. */
  readonly instance: string;
  /** When each item was delivered, on the monotonic clock, by its key. */
  readonly deliveredAt: Map<string, number>;
}

/**
 * Remembers which history items each peer has been sent, so that an item is sent once.
 * Corosync delivers a message to the whole group, so every message counts, whoever sent it.
 */
export class HistoryDeliveries {
  readonly #recipients = new Map<number, Recipient>();

  /** Notes that the exporters in the group have received the items of a message. */
  record(history: SharedHistory, peers: Peers): void {
    const keys = listItems(history).map(getItemKey);
    const now = performance.now();
    for (const { deliveredAt } of this.#getRecipients(peers))
      for (const key of keys) deliveredAt.set(key, now);
  }

  /** Takes back the latest deliveries to an exporter that has left the group. */
  handleLeave(nodeId: number): void {
    const deliveredAt = this.#recipients.get(nodeId)?.deliveredAt;
    for (const [key, time] of deliveredAt ?? [])
      if (performance.now() - time < DOUBTFUL_PERIOD_MS) deliveredAt?.delete(key);
  }

  /** Returns the items that at least one peer lacks, the most important first. */
  listUndelivered(history: SharedHistory, peers: Peers): readonly HistoryItem[] {
    const recipients = this.#getRecipients(peers);
    return listItems(history).filter((item) =>
      recipients.some(({ deliveredAt }) => !deliveredAt.has(getItemKey(item))),
    );
  }

  /** Forgets the deliveries of all items that are no longer shared. */
  retain(history: SharedHistory): void {
    const keys = new Set(listItems(history).map(getItemKey));
    // An item that has just arrived may not be in the history yet.
    for (const { deliveredAt } of this.#recipients.values())
      for (const [key, time] of deliveredAt)
        if (!keys.has(key) && performance.now() - time > DOUBTFUL_PERIOD_MS)
          deliveredAt.delete(key);
  }

  #getRecipients(peers: Peers): readonly Recipient[] {
    return Array.from(peers, ([nodeId, { boot, uptimeAtJoinSeconds }]) => {
      const instance = `${boot} ${uptimeAtJoinSeconds}`;
      const known = this.#recipients.get(nodeId);
      const recipient =
        known?.instance === instance ? known : { instance, deliveredAt: new Map() };
      this.#recipients.set(nodeId, recipient);
      return recipient;
    });
  }
}

const isRecord = (item: HistoryItem): item is MembershipRecord => !('kind' in item);

/** Lists the records and then the events, each newest first. */
const listItems = ({ records, events }: SharedHistory): readonly HistoryItem[] => [
  ...records,
  ...events.toReversed(),
];

/** Sorts items into records and events. The events become oldest first. */
export const toSharedHistory = (items: readonly HistoryItem[]): SharedHistory => ({
  records: items.filter(isRecord),
  events: items.filter((item): item is ClusterEvent => !isRecord(item)).reverse(),
});

/**
 * Identifies one version of an item. A record grows, an alert ends, a departure is explained,
 * and a fencing is seen in different rings, or with a reason that only one node knows.
 */
const getItemKey = memoizeByObjectIdentity((item: HistoryItem): string => {
  if (isRecord(item))
    return `${getMembershipRecordKey(item)} ${item.durationMs} ${item.clockCorrections}`;
  if (isNodeDeparture(item)) return `${getEventId(item)} ${getDepartureKind(item)}`;
  if (item.kind === 'alert')
    return `${getEventId(item)} ${item.durationMs} ${item.summary}`;
  const evidence = Object.keys(getFencingEvidence(item)).join();
  return `${getEventId(item)} ${item.seen?.ring} ${evidence}`;
});
