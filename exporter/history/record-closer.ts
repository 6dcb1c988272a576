import { getEventId } from '../formats/event-id.ts';
import type { ClusterEvent } from '../model/event.ts';
import { getRingId, type MembershipRecord } from '../model/membership-record.ts';
import type { Node } from '../model/node.ts';
import {
  advanceRingSequenceForQuorumChange,
  getRingSequence,
} from '../model/ring-position.ts';
import { type LogFields, log } from '../util/log.ts';
import { memoizeLast } from '../util/memoize.ts';
import { bootId } from './clocks/clock.ts';
import type { MembershipChange, MembershipLog } from './recording/membership-log.ts';
import { dateRemoval, findFirstRingAfterRemovals, type Removals } from './removals.ts';
import {
  detachObservedEvents,
  endStoredAbsences,
  endStoredQuorumLoss,
} from './storing/closed-records.ts';
import { findLastPositionToPrune } from './storing/retained-records.ts';
import type { HistoryStore } from './storing/store.ts';

/**
 * How long the history waits for the other exporters. On a calm network, the history of every
 * running exporter is expected within this time.
 */
export const PEER_WAIT_MS = 90_000;

/** What a `RecordCloser` needs from the history. */
export interface ClosableHistory {
  readonly resolveNode: (id: number) => Node;
  readonly getTimeline: () => readonly ClusterEvent[];
  /** Lists the events that follow from the current records, oldest first. */
  readonly listDerivedEvents: () => readonly ClusterEvent[];
  /** Called before the last boot's records are closed, as the last chance to count its crash. */
  readonly onClosing: () => void;
  /** Called after a closing, with the IDs whose machine has gone. */
  readonly onClosed: (formerIds: readonly number[]) => void;
}

/**
 * Closes membership records: stores the events that follow from them, and deletes the records, so
 * that a machine is not confused with an earlier one that had its node ID. "Closing records" in
 * docs/development/design/event-history.md lists the occasions.
 */
export class RecordCloser {
  readonly #store: HistoryStore;
  readonly #membershipLog: MembershipLog;
  readonly #history: ClosableHistory;
  #removals: Removals = new Map();
  #isForced = false;
  /** Estimates when the records last changed: the monotonic time of the first call with this version. */
  readonly #getChangeTime = memoizeLast((_recordsVersion: number) => performance.now());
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

  /** The machines that have gone, until the records about them are closed. */
  get removals(): Removals {
    return this.#removals;
  }

  /** Whether a successor is forcing a closing right now, so that no further evidence can arrive. */
  get isForced(): boolean {
    return this.#isForced;
  }

  /** Notes the IDs whose machine has gone. `isStart`: the exporter or Corosync has just started. */
  noteRemovals(ids: readonly number[], isStart: boolean): void {
    for (const id of ids.filter((each) => !this.#removals.has(each)))
      this.#removals = new Map(this.#removals).set(
        id,
        dateRemoval(id, this.#store.localRecords, isStart),
      );
  }

  /** Closes all records if Corosync has started under another node ID, or with none of its former peers. */
  closeIfMoved(localNodeId: number, nodes: readonly Node[], startedAt: number): void {
    const { localRecords, recordedIds } = this.#store;
    const peers = nodes.filter(({ id }) => id !== localNodeId);
    const hasMoved =
      localRecords.some(({ nodeId }) => nodeId !== localNodeId) ||
      (this.#removals.size > 0 &&
        peers.length > 0 &&
        peers.every(({ id }) => this.#removals.has(id) || !recordedIds.has(id)));
    if (!hasMoved) return;
    // A crash is recorded only if the local name is unchanged. With a new name, this disk can be a
    // clone of a machine that is still running.
    const name = this.#recordedLocalNode?.name;
    if (nodes.some((node) => node.id === localNodeId && node.name === name))
      this.#membershipLog.noteUncleanReboot(startedAt);
    this.#close('this node has a new ID, or none of its former peers');
  }

  /**
   * Closes the records about removed machines once no more evidence is expected, or if a member
   * of the running ring has been renamed.
   */
  closeIfDue(nodes: readonly Node[]): void {
    const running = this.#store.currentRecord;
    if (this.#removals.size === 0 || !running || running.corosyncStopped) return;
    // The nodelist can change before the ring does. Wait until the removed node has left the ring.
    if (running.members.some((id) => !nodes.some((node) => node.id === id))) return;
    if (running.members.some((id) => this.#removals.has(id)))
      this.#force(() =>
        this.#closeUpToRemovals(
          'the ID of a member has a new name or address',
          running,
        ),
      );
    else if (this.#hasAllEvidence(running))
      this.#closeUpToRemovals(
        'a node was removed or replaced, and no more evidence is expected',
        running,
      );
  }

  /** Whether all remaining exporters are back, and have had the time to exchange their records. */
  #hasAllEvidence(running: MembershipRecord): boolean {
    const { records, recordsVersion } = this.#store;
    const presentIds = new Set(
      records
        .filter((record) => getRingId(record) === getRingId(running))
        .map(({ nodeId }) => nodeId),
    );
    return (
      performance.now() - this.#getChangeTime(recordsVersion) >= PEER_WAIT_MS &&
      running.quorate &&
      records.every(
        ({ nodeId }) => presentIds.has(nodeId) || this.#removals.has(nodeId),
      )
    );
  }

  /**
   * Closes the records if a peer has sent records of a successor, the next machine with a removed
   * ID. The local node has no ring with a successor that joined and left while it was away.
   */
  closeIfSuccessorHasRecords(
    received: readonly MembershipRecord[],
    nodes: readonly Node[],
  ): void {
    const { records, currentRecord } = this.#store;
    const isOfSuccessor = (record: MembershipRecord): boolean =>
      this.#removals.has(record.nodeId) &&
      nodes.some(({ id }) => id === record.nodeId) &&
      records.every((known) => known.bootId !== record.bootId);
    if (received.some(isOfSuccessor))
      this.#force(() =>
        this.#closeUpToRemovals(
          'a peer has records of a new node with a reused ID',
          currentRecord,
        ),
      );
  }

  /** Closes the records if the ID of a removed machine joins with the ring that is recorded next. */
  closeIfIdIsReused({
    members,
    predatesConnection,
    startedAt,
  }: MembershipChange): void {
    const running = predatesConnection ? undefined : this.#store.currentRecord;
    if (!members.some((id) => this.#removals.has(id) && !running?.members.includes(id)))
      return;
    const first = findFirstRingAfterRemovals(this.#removals, this.#store.records);
    if (!first) this.#membershipLog.noteUncleanReboot(startedAt);
    this.#force(() =>
      this.#close('a node has joined with a reused ID', first ?? running),
    );
  }

  #force(close: () => void): void {
    this.#isForced = true;
    try {
      close();
    } finally {
      this.#isForced = false;
    }
  }

  /**
   * Closes the records before the first quorate ring after the removals, or else before `running`.
   * Later records stay open, because peers can still send evidence about them.
   */
  #closeUpToRemovals(reason: string, running: MembershipRecord | undefined): void {
    this.#close(
      reason,
      findFirstRingAfterRemovals(this.#removals, this.#store.records) ?? running,
    );
  }

  /** The local node, as the last record names it. */
  get #recordedLocalNode(): Node | undefined {
    const last = this.#store.localRecords.at(-1);
    const name = last?.memberNames?.[last.nodeId];
    return last && name !== undefined ? { id: last.nodeId, name } : undefined;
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
    const counts = this.#storeDerivedEvents(() =>
      this.#membershipLog.prune(
        ({ position }) => position <= last && position !== current,
      ),
    );
    log.info('Pruned membership records of the history', {
      reason: 'the records have reached their size limit',
      ...counts,
    });
  }

  /**
   * Returns the number under which a ring is recorded. A Corosync that has lost its state directory
   * numbers its rings from the start. If its peers do so too, the old records are closed, because
   * they cannot be ordered against new ones.
   */
  handleSequenceReset(localNodeId: number, entry: MembershipChange): number {
    const { sequence, members, predatesConnection } = entry;
    const [last] = this.#store.localRecords.toSorted((a, b) => b.position - a.position);
    if (!last || sequence > getRingSequence(last.position)) return sequence;
    const isSameRing =
      sequence === getRingSequence(last.position) &&
      last.bootId === bootId &&
      `${last.members}` === `${members}` &&
      !(last.corosyncStopped && predatesConnection);
    if (isSameRing) return sequence;
    // No other node records a ring of one, so it can continue the old numbering.
    if (members.length === 1) return advanceRingSequenceForQuorumChange(last.position);
    // Record this ring under the old numbering too, so that the old records show the nodes' return.
    const continued = getRingSequence(last.position) + 1;
    this.#membershipLog.append(localNodeId, { ...entry, sequence: continued });
    this.#close('the ring numbers have started again');
    return sequence;
  }

  /**
   * Replaces the records with the events that follow from them, because their node IDs or ring
   * numbers are about to mean something else. The records from the ring of `first` on remain.
   */
  #close(reason: string, first?: MembershipRecord): void {
    const formerIds = [...this.#removals.keys()];
    if (!first || first.bootId === bootId) this.#history.onClosing();
    const next =
      first &&
      this.#store.localRecords.find(({ position }) => position > first.position);
    detachObservedEvents(
      this.#store,
      this.#history.getTimeline(),
      this.#recordedLocalNode,
      next?.startedAt ?? Infinity,
    );
    if (!first?.quorate)
      this.#closedMemberIds = this.#store.records.flatMap(({ members }) => members);
    const counts = this.#storeDerivedEvents(() =>
      this.#membershipLog.close(first, formerIds),
    );
    log.info('Closed membership records of the history', {
      reason,
      former_node_ids: formerIds.join() || undefined,
      ...counts,
    });
    for (const [id, { time }] of this.#removals)
      endStoredAbsences(this.#store, [id], time);
    this.#removals = new Map();
    this.#history.onClosed(formerIds);
  }

  /**
   * Calls a function that deletes records, and stores the events that were derived from them.
   * Returns the numbers of deleted and kept records, for the log.
   */
  #storeDerivedEvents(deleteRecords: () => void): LogFields {
    const countBefore = this.#store.records.length;
    const before = this.#history.listDerivedEvents();
    deleteRecords();
    const remainingIds = new Set(this.#history.listDerivedEvents().map(getEventId));
    // The ID of a derived event has a ring number, which can be used again.
    for (const event of before)
      if (!remainingIds.has(getEventId(event)))
        this.#store.putEvent({ ...event, id: undefined });
    const kept = this.#store.records.length;
    return { deleted: countBefore - kept, kept };
  }
}
