import { getEventId } from '../formats/event-id.ts';
import type { ClusterEvent } from '../model/event.ts';
import type { Node } from '../model/node.ts';
import { bootId } from './clock.ts';
import type { MembershipRecord } from './membership-record.ts';
import type { MembershipChange, MembershipLog } from './recording/membership-log.ts';
import {
  advanceRingSequenceForQuorumChange,
  getRingSequence,
} from './ring-position.ts';
import {
  detachObservedEvents,
  endStoredAbsences,
  endStoredQuorumLoss,
} from './storing/closed-records.ts';
import { findLastPositionToPrune } from './storing/retained-records.ts';
import type { HistoryStore } from './storing/store.ts';

/** What a `RecordCloser` needs from the history. */
export interface ClosableHistory {
  readonly resolveNode: (id: number) => Node;
  readonly getTimeline: () => readonly ClusterEvent[];
  /** Lists the events that follow from the current records, oldest first. */
  readonly listDerivedEvents: () => readonly ClusterEvent[];
  /** Called after a closing, with the IDs whose machine has gone. */
  readonly onClosed: (formerIds: readonly number[]) => void;
}

/**
 * Replaces membership records with the events that follow from them. See "Reused node IDs" in
 * docs/design/event-history.md.
 */
export class RecordCloser {
  readonly #store: HistoryStore;
  readonly #membershipLog: MembershipLog;
  readonly #history: ClosableHistory;
  /** The IDs whose machine has gone, until the records about it are closed. */
  readonly #formerIds = new Set<number>();
  /** The members in the last closed records, until the next ring with quorum. */
  #closedMemberIds: readonly number[] | undefined;

  constructor(
    store: HistoryStore,
    membershipLog: MembershipLog,
    history: ClosableHistory,
  ) {
    this.#store = store;
    this.#membershipLog = membershipLog;
    this.#history = history;
  }

  /** Whether the records are about a machine that has gone. */
  get hasFormerIds(): boolean {
    return this.#formerIds.size > 0;
  }

  /** Notes the IDs whose machine has gone. */
  noteFormerIds(ids: readonly number[]): void {
    for (const id of ids) this.#formerIds.add(id);
  }

  /** Stores the ends of the outages that were open when their records were closed. */
  endStoredOutages({ members, startedAt: time }: MembershipChange): void {
    const returnedIds = endStoredAbsences(this.#store, members, time);
    const joined = members
      .filter(
        (id) =>
          returnedIds.includes(id) || this.#closedMemberIds?.includes(id) === false,
      )
      .map((id) => ({ id, name: this.#history.resolveNode(id).name }));
    this.#closedMemberIds = undefined;
    if (joined.length > 0)
      this.#store.putEvent({ time, kind: 'membership', joined, left: [] });
    endStoredQuorumLoss(this.#store, time);
  }

  /** Replaces the oldest records with their events, if there are too many. */
  limitRecords(): void {
    const last = findLastPositionToPrune(this.#store.records);
    if (last === undefined) return;
    const current = this.#store.currentRecord?.position;
    this.#storeDerivedEvents(() =>
      this.#membershipLog.prune(
        ({ position }) => position <= last && position !== current,
      ),
    );
  }

  /**
   * Returns the number under which a ring is recorded. A Corosync that has lost its state directory
   * numbers its rings from the start. If its peers do so too, the old records are closed, because
   * they cannot be ordered against new ones.
   */
  handleSequenceReset(localNodeId: number, entry: MembershipChange): number {
    const { sequence, members, predatesConnection } = entry;
    const [last] = [...this.#store.localRecords].sort(
      (a, b) => b.position - a.position,
    );
    if (!last || sequence > getRingSequence(last.position)) return sequence;
    const isSameRing =
      sequence === getRingSequence(last.position) &&
      last.bootId === bootId &&
      `${last.members}` === `${members}` &&
      !(last.corosyncStopped && predatesConnection);
    if (isSameRing) return sequence;
    // No other node records a ring of one, so it can continue the old numbering.
    if (members.length === 1) return advanceRingSequenceForQuorumChange(last.position);
    // Continuing the old numbering once closes the outages that are still open.
    const continued = getRingSequence(last.position) + 1;
    this.#membershipLog.append(localNodeId, { ...entry, sequence: continued });
    this.close();
    return sequence;
  }

  /**
   * Replaces the records with the events that follow from them, because their node IDs or ring
   * numbers are about to mean something else. The records of the `running` ring remain.
   */
  close(running?: MembershipRecord): void {
    const last = this.#store.localRecords.at(-1);
    const name = last?.memberNames?.[last.nodeId];
    const observer = last && name !== undefined ? { id: last.nodeId, name } : undefined;
    detachObservedEvents(this.#store, this.#history.getTimeline(), observer);
    if (!running?.quorate)
      this.#closedMemberIds = this.#store.records.flatMap(({ members }) => members);
    this.#storeDerivedEvents(() => this.#membershipLog.close(running));
    endStoredAbsences(this.#store, [...this.#formerIds], Date.now());
    this.#history.onClosed([...this.#formerIds]);
    this.#formerIds.clear();
  }

  /** Calls a function that deletes records, and stores the events that were derived from them. */
  #storeDerivedEvents(deleteRecords: () => void): void {
    const before = this.#history.listDerivedEvents();
    deleteRecords();
    const remainingIds = new Set(this.#history.listDerivedEvents().map(getEventId));
    // The ID of a derived event has a ring number, which can be used again.
    for (const event of before)
      if (!remainingIds.has(getEventId(event)))
        this.#store.putEvent({ ...event, id: undefined });
  }
}
