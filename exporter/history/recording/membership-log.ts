import { uptime } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { MEMBERSHIP_RECORD } from '../../formats/membership-record.ts';
import {
  extendRecordDurationToNow,
  getMembershipRecordKey,
  getRingId,
  isRecordedByLocalNode,
  type MembershipRecord,
  type NodeDepartureObservation,
} from '../../model/membership-record.ts';
import type { Node } from '../../model/node.ts';
import type { JoinedRing } from '../../model/ring.ts';
import {
  advanceRingSequenceForQuorumChange,
  getRingSequence,
} from '../../model/ring-position.ts';
import { bootId, journalBootId } from '../clocks/clock.ts';
import { WATCHDOG_LAG_MS } from '../explaining/own-records.ts';
import type { HistoryStore } from '../storing/store.ts';
import { readPressureStallPercentages } from './psi.ts';

/**
 * The size up to which older records, and those of other nodes, are added to the records that
 * are shared with the other exporters.
 */
const MAX_SHARED_BYTES = 8_192;
/**
 * The size above which a record is sent without its lists of resources, so that the guests of
 * one large node cannot displace all records.
 */
const MAX_SHARED_RECORD_BYTES = 2_048;
const HEARTBEAT_INTERVAL_MS = 44_000;
const WATCHDOG_HEARTBEAT_INTERVAL_MS = 10_000;

/**
 * A Corosync ring that the local node has entered, with what it observed about the nodes that
 * left, such as whether they announced a shutdown.
 */
export interface MembershipChange extends JoinedRing {
  /** When Corosync reported whether the ring has quorum. The default is now. */
  readonly quorumReportedAt?: number | undefined;
  /** The members of the previous ring that are missing from this one, by node ID. */
  readonly departures?: Readonly<Record<number, NodeDepartureObservation>> | undefined;
  /**
   * How many shutdown announcements (`corosync-cfgtool -H`) the local Corosync has received
   * since it started.
   */
  readonly shutdownCount?: number | undefined;
}

/** Records the memberships of the local node, and merges the records of its peers. */
export class MembershipLog {
  /**
   * The resources that ran only on a node when it was last known to be online, by node ID.
   * The resource manager can notice a failure before Corosync does, and then lists nothing
   * on that node.
   */
  readonly servicesByNode = new Map<number, readonly string[]>();
  /** The timeout of the watchdog that was armed when the local node last had quorum. */
  watchdogSeconds: number | undefined;
  /** The token timeout plus the consensus timeout of the running configuration. */
  detectionMs: number | undefined;
  readonly #store: HistoryStore;
  /** When the next heartbeat is due, on the monotonic clock. */
  #nextHeartbeatAt = 0;
  /** When Corosync was last found to have exited. The current record must not grow then. */
  #corosyncDownAt: number | undefined;
  /**
   * Tests whether a membership record is among those deleted from the local history, so that
   * it is ignored if a peer still sends it.
   */
  #isPruned: (record: MembershipRecord) => boolean = () => false;

  constructor(store: HistoryStore) {
    this.#store = store;
  }

  /**
   * Returns the records that the peers should have. Local records come first, newest first,
   * and include all that lasted until `since`. If there is room, other nodes' records follow,
   * in case a node has lost its disk.
   */
  getRecordsToShare(since: number): readonly MembershipRecord[] {
    const { records, localRecords } = this.#store;
    const received = records.filter((record) => !isRecordedByLocalNode(record));
    const selected: MembershipRecord[] = [];
    let bytes = 0;
    for (const record of [...received, ...localRecords].reverse()) {
      let shared = this.#toSharedRecord(record);
      if (measureBytes(shared) > MAX_SHARED_RECORD_BYTES)
        shared = omitResourceLists(shared);
      bytes += measureBytes(shared);
      const isRecent =
        isRecordedByLocalNode(record) && record.startedAt + record.durationMs >= since;
      if (bytes >= MAX_SHARED_BYTES && !isRecent) break;
      selected.push(shared);
    }
    return selected;
  }

  #toSharedRecord(record: MembershipRecord): MembershipRecord {
    const shared = {
      ...record,
      memberNames: undefined,
      startUptimeSeconds: undefined,
      shutdownCount: undefined,
    };
    const current = this.#store.currentRecord;
    const isCurrent =
      current && getMembershipRecordKey(record) === getMembershipRecordKey(current);
    // Without the fields that a heartbeat updates, a heartbeat causes no new message.
    return isCurrent
      ? { ...shared, durationMs: 0, services: undefined, pressure: undefined }
      : shared;
  }

  /** Closes the record of the local node's previous membership, and opens the next one. */
  append(localNodeId: number, entry: MembershipChange): void {
    const previous = this.#store.currentRecord;
    const precedesExit =
      !entry.predatesConnection &&
      entry.startedAt <= (this.#corosyncDownAt ?? -Infinity);
    if (previous && precedesExit) {
      this.#appendAfterExit(createRecord(localNodeId, entry, previous), previous);
      return;
    }
    this.#corosyncDownAt = undefined;
    // If the exporter missed the start of this ring, the end of the last one is unknown.
    if (previous && !entry.predatesConnection)
      this.#store.putRecord({
        ...endRecord(previous, entry.quorumReportedAt),
        services: this.servicesByNode.get(localNodeId),
      });
    const record = {
      ...createRecord(localNodeId, entry, previous),
      watchdogSeconds: entry.quorate ? undefined : this.watchdogSeconds,
      detectionMs: this.detectionMs,
    };
    // The record exists if the exporter was restarted during this membership.
    const existing = this.#store.findStoredRecord(record);
    this.#store.putRecord(
      existing
        ? {
            ...extendRecordDurationToNow(existing),
            shutdownCount: entry.shutdownCount,
            exitedForShutdown: undefined,
          }
        : record,
    );
  }

  /**
   * Adds a ring that Corosync had begun just before it exited, as happens when all nodes are
   * stopped together. It ended when and how the previous record says.
   */
  #appendAfterExit(record: MembershipRecord, previous: MembershipRecord): void {
    const { startedAt, durationMs, corosyncStopped, detectionMs } = previous;
    this.#store.putRecord({
      ...record,
      durationMs: Math.max(0, startedAt + durationMs - record.startedAt),
      corosyncStopped,
      detectionMs,
    });
  }

  /**
   * Updates the duration of the local node's current membership record, to show that the node
   * is still running. It does so only if the heartbeat interval has elapsed, or the local
   * resources, Corosync's timeouts or the names of the members and the `configured` nodes have changed. The absent
   * `formerIds` are recorded without a name, so that a restarted exporter still finds them gone.
   */
  recordHeartbeat(
    resolveNode: (id: number) => Node,
    configured: readonly Node[],
    formerIds: readonly number[],
  ): void {
    const record = this.#store.currentRecord;
    // Heartbeats must not pile up while the disk hangs.
    if (!record || this.#corosyncDownAt || this.#store.pendingWrite) return;
    const services = this.servicesByNode.get(record.nodeId) ?? [];
    // A node whose name has not been read yet is named after its ID.
    const memberNames = Object.fromEntries(
      [...record.members.map(resolveNode), ...configured]
        .filter(({ id, name }) => name !== `${id}`)
        .map(({ id, name }) => [id, name]),
    );
    for (const id of formerIds)
      if (!record.members.includes(id)) memberNames[id] = `${id}`;
    const detectionMs = this.detectionMs ?? record.detectionMs;
    const isUnchanged =
      detectionMs === record.detectionMs &&
      services.join() === (record.services ?? []).join() &&
      isDeepStrictEqual(memberNames, record.memberNames ?? {});
    // How long the node survives tells a reset by its watchdog from a loss of power.
    const isWatchdogRunning =
      record.watchdogSeconds !== undefined &&
      record.durationMs <= 1000 * record.watchdogSeconds + WATCHDOG_LAG_MS;
    const isDue = isWatchdogRunning
      ? extendRecordDurationToNow(record).durationMs - record.durationMs >=
        WATCHDOG_HEARTBEAT_INTERVAL_MS
      : performance.now() >= this.#nextHeartbeatAt;
    if (isUnchanged && !isDue) return;
    const pressure = readPressureStallPercentages();
    // A node under pressure may fail soon, so it writes heartbeats twice as often.
    const isUnderPressure = Object.keys(pressure).length > 0;
    this.#nextHeartbeatAt =
      performance.now() + HEARTBEAT_INTERVAL_MS / (isUnderPressure ? 2 : 1);
    this.#store.putHeartbeat({
      ...extendRecordDurationToNow(record),
      memberNames,
      services,
      detectionMs,
      pressure,
    });
  }

  /**
   * Extends the local node's current membership record to the present. A crash that no peer
   * sees is dated at the end of that record, which must not precede the node's own events.
   */
  extendCurrentRecord(): void {
    const record = this.#store.currentRecord;
    if (record && !record.corosyncStopped && !this.#corosyncDownAt)
      this.#store.putHeartbeat(extendRecordDurationToNow(record));
  }

  /** Stops the heartbeats until the next ring, which is recorded shortly after Corosync is back. */
  noteCorosyncExited(): void {
    this.extendCurrentRecord();
    this.#corosyncDownAt = Date.now();
  }

  /** Marks the current record as ended by a clean stop of Corosync. */
  noteCorosyncStopped(): void {
    this.#corosyncDownAt = Date.now();
    const record = this.#store.currentRecord;
    if (!record || record.corosyncStopped) return;
    // Peers accept a new version of a record only if it has grown.
    const durationMs = record.durationMs + 1;
    this.#store.putRecord({ ...record, durationMs, corosyncStopped: true });
  }

  /**
   * If the last boot ended without a clean stop, and this one has no record yet, adds a ring of
   * one under the old ID and numbering. Records that are closed then still show the crash.
   */
  noteUncleanReboot(startedAt: number): void {
    const last = this.#store.localRecords.at(-1);
    if (
      !last ||
      last.bootId === bootId ||
      last.corosyncStopped ||
      last.exitedForShutdown !== undefined
    )
      return;
    const { nodeId, position, memberNames } = last;
    const ring = {
      sequence: advanceRingSequenceForQuorumChange(position),
      representative: nodeId,
      members: [nodeId],
      quorate: false,
      startedAt,
      predatesConnection: true,
    };
    this.#store.putRecord({ ...createRecord(nodeId, ring, undefined), memberNames });
  }

  /**
   * Merges records from a peer. Every exporter keeps all records, and the newer version of
   * a record always wins, so the result does not depend on the sender or the order.
   */
  merge(records: readonly MembershipRecord[]): void {
    const first = this.#store.firstRecordAfterClosing;
    for (const record of records) {
      const isClosed =
        record.position < (first?.position ?? 0) ||
        (this.#isPruned(record) && !(first && getRingId(first) === getRingId(record)));
      if (record.bootId === bootId || isClosed) continue;
      if (isNewerVersion(record, this.#store.findStoredRecord(record)))
        this.#store.putRecord({ ...record, startUptimeSeconds: undefined });
    }
  }

  /** Deletes the matching records, and from now on ignores such records from peers. */
  prune(isPruned: (record: MembershipRecord) => boolean): void {
    this.#isPruned = isPruned;
    this.#store.deleteRecords(isPruned);
  }

  /** Deletes the records before the ring of `first`, or all. The others forget the `formerIds`. */
  close(first: MembershipRecord | undefined, formerIds: readonly number[]): void {
    const { records, localRecords } = this.#store;
    // The key alone can be used again, if the ring numbers have started again.
    const identify = (record: MembershipRecord): string =>
      `${getMembershipRecordKey(record)} ${record.startedAt}`;
    const closed = new Set(
      (first ? listRecordsBefore(first, records) : records).map(identify),
    );
    this.prune((record) => closed.has(identify(record)));
    const startOfBoot = localRecords.find((each) => each.bootId === first?.bootId);
    for (const record of this.#store.localRecords) {
      const names = Object.entries(record.memberNames ?? {});
      this.#store.putRecord({
        ...record,
        ...(record.position === first?.position && {
          journalBootId:
            record.bootId === bootId ? journalBootId : startOfBoot?.journalBootId,
        }),
        memberNames:
          record.memberNames &&
          Object.fromEntries(names.filter(([id]) => !formerIds.includes(Number(id)))),
      });
    }
  }
}

/** Lists the records before a ring, and those of the nodes that it lacked, up to their return. */
function listRecordsBefore(
  first: MembershipRecord,
  records: readonly MembershipRecord[],
): readonly MembershipRecord[] {
  const laterRings = records.filter(
    ({ position, quorate, nodeId }) =>
      position > first.position && quorate && first.members.includes(nodeId),
  );
  const rings = [first, ...laterRings];
  return records.filter(
    ({ nodeId, position }) =>
      !rings.some((ring) => ring.position <= position && ring.members.includes(nodeId)),
  );
}

/** Returns a copy of a local record that ends at a recent time, even if a heartbeat has followed. */
function endRecord(record: MembershipRecord, time = Date.now()): MembershipRecord {
  const { durationMs } = extendRecordDurationToNow(record);
  const excessMs = Math.max(0, Date.now() - time);
  return { ...record, durationMs: Math.max(0, durationMs - excessMs) };
}

const measureBytes = (record: MembershipRecord): number =>
  JSON.stringify(MEMBERSHIP_RECORD.encode(record)).length;

const omitResourceLists = (record: MembershipRecord): MembershipRecord => ({
  ...record,
  services: undefined,
  departures:
    record.departures &&
    Object.fromEntries(
      Object.entries(record.departures).map(([id, departure]) => [
        id,
        { ...departure, services: undefined },
      ]),
    ),
});

function createRecord(
  nodeId: number,
  entry: MembershipChange,
  previous: MembershipRecord | undefined,
): MembershipRecord {
  let position = entry.sequence;
  const isSameRing =
    previous?.representative === entry.representative &&
    getRingSequence(previous.position) === entry.sequence;
  if (isSameRing)
    position =
      previous.quorate === entry.quorate
        ? previous.position
        : advanceRingSequenceForQuorumChange(previous.position);
  return {
    position,
    representative: entry.representative,
    members: entry.members,
    memberNames: previous?.memberNames,
    quorate: entry.quorate,
    nodeId,
    bootId,
    journalBootId: previous ? undefined : journalBootId,
    startedAt: entry.startedAt,
    durationMs: 0,
    startMissed: entry.heldBackMs !== undefined || entry.predatesConnection,
    corosyncRestarted: entry.followsRestart,
    departures: entry.departures,
    startUptimeSeconds: uptime() - (Date.now() - entry.startedAt) / 1000,
    shutdownCount: entry.shutdownCount,
  };
}

function isNewerVersion(
  record: MembershipRecord,
  stored: MembershipRecord | undefined,
): boolean {
  const extraCorrections =
    (record.clockCorrections ?? 0) - (stored?.clockCorrections ?? 0);
  if (extraCorrections !== 0) return extraCorrections > 0;
  return record.durationMs > (stored?.durationMs ?? -1);
}
