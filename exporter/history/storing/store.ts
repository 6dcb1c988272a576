import { getEventId } from '../../formats/event-id.ts';
import {
  formatEventLine,
  formatHistoryFile,
  formatMembershipRecordLine,
  HISTORY_FILE_NAME,
  type HistoryFileContents,
  parseHistoryFile,
} from '../../formats/history-file.ts';
import type { ClusterEvent } from '../../model/event.ts';
import {
  extendRecordDurationToNow,
  getMembershipRecordKey,
  isRecordedByLocalNode,
  type MembershipRecord,
} from '../../model/membership-record.ts';
import { withDeadline } from '../../util/deadline.ts';
import { log } from '../../util/log.ts';
import { memoizeLast } from '../../util/memoize.ts';
import { bootId, ClockStepDetector } from '../clocks/clock.ts';
import { DurableAppendOnlyFile, RETRY_INTERVAL_MS } from './journal.ts';
import { loadHistoryFile } from './load-file.ts';
import { SizeLimitedEventCollection } from './retained-events.ts';
import { isSystemRunningPerSystemd } from './system-state.ts';

/**
 * The most event IDs that are remembered to detect duplicates. IDs are kept longer than their
 * events, because Pacemaker reports the same events again and again.
 */
const MAX_SEEN_IDS = 30_000;
/** A disk is busiest just after a boot, but a hanging one must not prevent the start. */
const LOAD_TIMEOUT_MS = 20_000;

/**
 * Holds the events and membership records that this exporter has observed or received, and
 * persists them in the history file so that they survive a restart.
 */
export class HistoryStore {
  #since = Date.now();
  #events = new SizeLimitedEventCollection();
  readonly #records = new Map<string, MembershipRecord>();
  /**
   * The IDs of the events seen so far, for detecting duplicates, from the least to the most
   * recently seen.
   */
  readonly #seenIds = new Set<string>();
  #journal: DurableAppendOnlyFile | undefined;
  #clockSteps = new ClockStepDetector(undefined);
  #readError: string | undefined;
  #hasDiskResponded = false;
  #currentRecordKey = '';
  /** Set once the exporter is exiting. A ring can still form then, as when all nodes shut down. */
  #exit: Pick<MembershipRecord, 'exitedForShutdown'> | undefined;
  #eventsVersion = 0;
  #recordsVersion = 0;
  readonly #collectRecordedIds = memoizeLast(
    (_recordsVersion: number) =>
      new Set(this.records.flatMap(({ members }) => members)),
  );

  /** Creates a store from the text of a history file. Nothing is persisted. */
  constructor(text = '') {
    this.#restore(parseHistoryFile(text, bootId));
  }

  /**
   * Loads the history file from the exporter's state directory. While the file cannot be read,
   * it is left untouched, and new events are kept in memory.
   */
  static async open(directory: string): Promise<HistoryStore> {
    const path = `${directory}/${HISTORY_FILE_NAME}`;
    const store = new HistoryStore();
    await withDeadline(LOAD_TIMEOUT_MS, () => store.#load(path))();
    if (!store.#hasDiskResponded)
      store.#noteReadError(path, 'the disk is not responding');
    return store;
  }

  async #load(path: string): Promise<void> {
    try {
      this.#restore(await loadHistoryFile(path));
      this.#journal = new DurableAppendOnlyFile(path, () => formatHistoryFile(this));
      if (this.#readError) this.#rewrite();
      this.#readError = undefined;
    } catch (error) {
      this.#noteReadError(path, (error as Error).message);
      setTimeout(() => this.#load(path), RETRY_INTERVAL_MS).unref();
    }
    this.#hasDiskResponded = true;
  }

  #noteReadError(file: string, error: string): void {
    if (!this.#readError)
      log.warn('Cannot read the event history; new events will be lost on restart', {
        file,
        error,
      });
    this.#readError = `cannot read ${file}: ${error}`;
  }

  /** Puts the contents of a file before all that was recorded while it could not be read. */
  #restore(file: HistoryFileContents): void {
    const { events, records } = this;
    this.#since = file.since ?? this.#since;
    this.#events = new SizeLimitedEventCollection();
    this.#records.clear();
    for (const event of [...file.events, ...events]) this.putEvent(event);
    for (const record of file.records) this.putRecord(record);
    for (const record of records) {
      const stored = this.findStoredRecord(record);
      // Only the file has the start of the ring in which the exporter was restarted.
      this.putRecord(
        stored && isRecordedByLocalNode(stored)
          ? continueRecord(stored, record)
          : record,
      );
    }
    const previous = this.localRecords.findLast((record) => record.bootId !== bootId);
    this.#clockSteps = new ClockStepDetector(
      previous && previous.startedAt + previous.durationMs,
    );
  }

  /** When the history began, in milliseconds since the epoch. */
  get since(): number {
    return this.#since;
  }

  /** Why the history file is not up to date, if it cannot be read or written. */
  get error(): string | undefined {
    return this.#readError ?? this.#journal?.error;
  }

  /** Whether a read of the history file has ended, even with an error. */
  get hasDiskResponded(): boolean {
    return this.#hasDiskResponded;
  }

  /**
   * The stored events, such as link failures and resource operations, in the order of
   * arrival. Events that are derived from the current membership records are not included.
   */
  get events(): readonly ClusterEvent[] {
    return this.#events.list();
  }

  /** The membership records of all nodes. */
  get records(): readonly MembershipRecord[] {
    return [...this.#records.values()];
  }

  /** The membership records that this node made itself. */
  get localRecords(): readonly MembershipRecord[] {
    return this.records.filter(isRecordedByLocalNode);
  }

  /** Whether the local node has had quorum since its Corosync started. */
  get hasHadQuorum(): boolean {
    const records = this.localRecords.filter((record) => record.bootId === bootId);
    const followsStart = (index: number): boolean | undefined =>
      records[index]?.corosyncRestarted ||
      (records[index]?.startMissed && records[index - 1]?.corosyncStopped);
    const decisive = records.filter((each, i) => each.quorate || followsStart(i));
    return decisive.at(-1)?.quorate === true;
  }

  /** The IDs of the members of all recorded rings. */
  get recordedIds(): ReadonlySet<number> {
    return this.#collectRecordedIds(this.#recordsVersion);
  }

  /** Whether records have been replaced with events. No other stored event has `evidence`. */
  get hasClosedRecords(): boolean {
    return this.events.some(({ evidence }) => evidence);
  }

  /** This node's oldest membership record, if earlier ones have been replaced with events. */
  get firstRecordAfterClosing(): MembershipRecord | undefined {
    return this.hasClosedRecords ? this.localRecords[0] : undefined;
  }

  /** This node's latest membership record in this boot. */
  get currentRecord(): MembershipRecord | undefined {
    return this.#records.get(this.#currentRecordKey);
  }

  /** A cache key that increases when an event is stored. */
  get eventsVersion(): number {
    return this.#eventsVersion;
  }

  /**
   * A counter for cache invalidation that increases when the membership records change. The
   * periodic update of the current record by `putHeartbeat` does not increase it.
   */
  get recordsVersion(): number {
    return this.#recordsVersion;
  }

  /** Resolves when all changes have been written; undefined if no write is in progress. */
  get pendingWrite(): Promise<void> | undefined {
    return this.#journal?.pendingWrite;
  }

  /** Marks an event as seen. Returns false if it was seen before, even if since evicted. */
  markSeen(event: ClusterEvent): boolean {
    const id = getEventId(event);
    const wasSeen = this.#seenIds.delete(id);
    this.#seenIds.add(id);
    if (this.#seenIds.size > MAX_SEEN_IDS)
      for (const oldId of [...this.#seenIds].slice(0, MAX_SEEN_IDS / 10))
        this.#seenIds.delete(oldId);
    return !wasSeen;
  }

  /**
   * Stores an event, replacing any with the same ID. If possible, a link event is merged into
   * the previous link event that the same node observed.
   */
  putEvent(event: ClusterEvent): void {
    this.markSeen(event);
    this.#events.put(event);
    this.#journal?.append(formatEventLine(event));
    this.#eventsVersion += 1;
  }

  /** Returns the stored event with an ID, if there is one. */
  findEvent(id: string): ClusterEvent | undefined {
    return this.#events.find(id);
  }

  /** Returns the stored version of a membership record, if there is one. */
  findStoredRecord(record: MembershipRecord): MembershipRecord | undefined {
    return this.#records.get(getMembershipRecordKey(record));
  }

  /** Stores a membership record, replacing any earlier version of it. */
  putRecord(record: MembershipRecord): void {
    const exit = record.bootId === bootId && this.#exit;
    this.putHeartbeat(exit ? { ...record, ...exit } : record);
    this.#recordsVersion += 1;
  }

  /**
   * Stores the periodic update of a membership record. Unlike `putRecord`, it does not cause
   * node departures and joins to be derived from the records again.
   */
  putHeartbeat(record: MembershipRecord): void {
    const key = getMembershipRecordKey(record);
    this.#records.set(key, record);
    if (record.bootId === bootId) this.#currentRecordKey = key;
    this.#journal?.append(formatMembershipRecordLine(record));
  }

  /** Deletes the membership records that match a condition. */
  deleteRecords(shouldDelete: (record: MembershipRecord) => boolean): void {
    for (const [key, record] of this.#records)
      if (shouldDelete(record)) this.#records.delete(key);
    this.#rewrite();
  }

  /** Replaces each event with the result of `change`, which must keep its kind and ID. */
  replaceEvents(change: (event: ClusterEvent) => ClusterEvent): void {
    this.#events.replaceEach(change);
    this.#rewrite();
  }

  /** If the wall clock was corrected, shifts the timestamps that it produced in this boot. */
  applyClockCorrection(): void {
    const correction = this.#clockSteps.detectCorrection();
    if (!correction) return;
    const { stepMs, since } = correction;
    this.#events.replaceEach((event) =>
      event.clock === bootId && event.time >= since
        ? { ...event, time: event.time + stepMs }
        : event,
    );
    for (const record of this.localRecords) {
      if (record.bootId !== bootId || record.startedAt < since) continue;
      this.putRecord({
        ...record,
        startedAt: record.startedAt + stepMs,
        clockCorrections: (record.clockCorrections ?? 0) + 1,
      });
    }
    this.#rewrite();
  }

  /**
   * Records that the exporter is exiting, and whether the whole node may be shutting down.
   * Resolves when that is on disk.
   */
  async recordExit(
    nodeKeepsRunning: Promise<boolean> = isSystemRunningPerSystemd(),
  ): Promise<void> {
    this.#exit = { exitedForShutdown: !(await nodeKeepsRunning) };
    const record = this.currentRecord;
    if (record && !record.corosyncStopped)
      this.putRecord(extendRecordDurationToNow(record));
    await this.pendingWrite;
  }

  #rewrite(): void {
    this.#journal?.scheduleRewrite();
    this.#eventsVersion += 1;
    this.#recordsVersion += 1;
  }
}

const continueRecord = (
  earlier: MembershipRecord,
  later: MembershipRecord,
): MembershipRecord => ({
  ...earlier,
  durationMs: Math.max(
    earlier.durationMs,
    later.startedAt + later.durationMs - earlier.startedAt,
  ),
  corosyncStopped: earlier.corosyncStopped ?? later.corosyncStopped,
  exitedForShutdown: earlier.bootId === bootId ? undefined : earlier.exitedForShutdown,
});
