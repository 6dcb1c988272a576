import { getEventId } from '../formats/event-id.ts';
import { explainAbsence } from '../model/absence.ts';
import { type ClusterEvent, getAbsence, isNodeDeparture } from '../model/event.ts';
import type { Node } from '../model/node.ts';
import type { Alert } from '../model/problem.ts';
import type { ResourceManagerEvent, ResourceManagerState } from '../model/service.ts';
import type {
  ReceivedPeerHistory,
  ReportedClocks,
  SharedHistory,
} from '../model/shared-history.ts';
import { memoizeLast } from '../util/memoize.ts';
import { addEvidenceToDepartures } from './explaining/absence-evidence.ts';
import {
  type DerivedMembershipEvents,
  deriveMembershipEvents,
} from './explaining/derive-events.ts';
import { buildTimeline } from './explaining/timeline.ts';
import { FailureCounter, type NodeFailureStats } from './failure-counter.ts';
import { PEER_WAIT_MS, RecordCloser } from './record-closer.ts';
import { AlertPeriodRecorder } from './recording/alert-periods.ts';
import type { LastRecordedMembership } from './recording/clean-shutdown.ts';
import { CloneStateDetector } from './recording/clone-states.ts';
import { ObservedEventRecorder } from './recording/event-log.ts';
import { type MembershipChange, MembershipLog } from './recording/membership-log.ts';
import { listMissedRecoveries } from './recording/missed-recoveries.ts';
import {
  dropPresumedFailures,
  endAbsencesOfRemovedNodes,
  type Removals,
  withdrawUnconfirmedClaims,
} from './removals.ts';
import { selectEventsToShare } from './shared-events.ts';
import { HistoryStore } from './storing/store.ts';

/** An exporter shares all of this period's records and events that only it could observe. */
const SHARED_PERIOD_MS = 86_400_000;

/** Options of an `EventHistory`. */
export interface EventHistoryOptions {
  /** Called once for each new event, normally to log it. */
  readonly onEvent?: ((event: ClusterEvent) => void) | undefined;
  /** Holds the events and records. By default, they are kept in memory only. */
  readonly store?: HistoryStore | undefined;
  /** Looks up the name of a node. By default, a node is named after its ID. */
  readonly resolveNode?: ((id: number) => Node) | undefined;
}

/**
 * The cluster's event history, built from this exporter's observations and those of its
 * peers. See docs/development/design/event-history.md.
 */
export class EventHistory {
  /** Looks up the name of a node. */
  readonly resolveNode: (id: number) => Node;
  readonly #onEvent: (event: ClusterEvent) => void;
  readonly #store: HistoryStore;
  readonly #eventLog: ObservedEventRecorder;
  readonly #membershipLog: MembershipLog;
  readonly #alertPeriods: AlertPeriodRecorder;
  readonly #cloneStates = new CloneStateDetector();
  readonly #closer: RecordCloser;
  readonly #failures = new FailureCounter(
    () => this.#localNodeId,
    () => this.#store.events,
  );
  /** Earlier events are not logged, even if the history file is read later and adds them. */
  readonly #logsSince: number;
  #localNodeId: number | undefined;
  /** The names by which the resource manager calls the nodes, by node ID. */
  #managerNamesByNodeId: ReadonlyMap<number | undefined, string> = new Map();
  /** The nodes in the last confirmed configuration. */
  #nodes: readonly Node[] = [];
  /** Corosync has exited, and can come back as another node or in another cluster. */
  #awaitsNodes = false;
  /** Memberships that were reported before the local node ID and the nodelist were known. */
  readonly #pendingEntries: MembershipChange[] = [];
  /**
   * The keys of the node departures and joins that have been logged, by this process or an
   * earlier one, so that none is logged twice.
   */
  readonly #loggedKeys = new Set<string>();
  /**
   * The monotonic time until which a crash of the local node is not reported, unless a peer's
   * history arrives first. After a reboot, peers may know that this node was shut down
   * cleanly.
   */
  #waitForPeersUntil = performance.now() + PEER_WAIT_MS;
  readonly #deriveCached = memoizeLast((_cacheKey: string, removals: Removals) => {
    const { records } = this.#store;
    const derived = deriveMembershipEvents(
      records,
      this.resolveNode,
      Date.now(),
      this.#eventLog.peerClocks.offsetsByBootId,
    );
    const supported = dropPresumedFailures(derived, removals, records);
    return this.#closer.isForced && this.#localNodeId !== undefined
      ? withdrawUnconfirmedClaims(
          supported,
          removals,
          this.resolveNode(this.#localNodeId),
        )
      : supported;
  });
  /** How often the derived events have expired, as part of their cache key. */
  #expiryCount = 0;
  readonly #buildTimelineCached = memoizeLast(
    (derived: DerivedMembershipEvents, _eventsVersion: number) => {
      const { events, currentRecord } = this.#store;
      const localNode = currentRecord && this.resolveNode(currentRecord.nodeId);
      return buildTimeline(derived, events, localNode);
    },
  );
  readonly #addEvidenceCached = memoizeLast(
    (
      timeline: readonly ClusterEvent[],
      managerNames: ReadonlyMap<number | undefined, string>,
      removals: Removals,
    ) => {
      const explained = addEvidenceToDepartures(
        timeline,
        Array.from(this.#derived.firstSeenAtByNodeId, ([id, since]) => ({
          id,
          since,
          until: removals.get(id)?.time,
          names: [this.resolveNode(id).name, managerNames.get(id) ?? []].flat(),
        })),
      );
      return endAbsencesOfRemovedNodes(explained, removals);
    },
  );
  /** Lists the derived departures, with all their evidence, and the joins, oldest first. */
  readonly #listDerivedEvents = memoizeLast((timeline: readonly ClusterEvent[]) => {
    const { departures, joins } = this.#derived;
    // A departure that an earlier release has stored can have a ring number that is in use again.
    const times = new Map(departures.map((event) => [getEventId(event), event.time]));
    const explained = timeline.filter(
      (event) => isNodeDeparture(event) && times.get(getEventId(event)) === event.time,
    );
    return [...explained.reverse(), ...joins].map((event) => ({
      event,
      key: getLogKey(event),
    }));
  });
  readonly #selectSharedCached = memoizeLast(
    (_eventsVersion: number, _recordsVersion: number): SharedHistory => {
      const since = Date.now() - SHARED_PERIOD_MS;
      const earliest = this.#store.firstRecordAfterClosing?.startedAt ?? 0;
      // A peer would take a loss of quorum from pruned records for that of this node alone.
      // What precedes closed records can have happened in another cluster.
      const observed = this.#store.events.filter(
        ({ kind, clock, time }) => (kind !== 'quorum' || clock) && time >= earliest,
      );
      return {
        events: selectEventsToShare(observed, since),
        records: this.#membershipLog.getRecordsToShare(since),
      };
    },
  );

  constructor({
    onEvent = () => {},
    store = new HistoryStore(),
    resolveNode = (id) => ({ id, name: `${id}` }),
  }: EventHistoryOptions = {}) {
    this.resolveNode = resolveNode;
    this.#onEvent = onEvent;
    this.#store = store;
    this.#logsSince = store.since;
    this.#eventLog = new ObservedEventRecorder(store, onEvent);
    this.#membershipLog = new MembershipLog(store);
    this.#alertPeriods = new AlertPeriodRecorder(store, onEvent);
    this.#closer = new RecordCloser(store, this.#membershipLog, {
      resolveNode,
      getTimeline: () => this.timeline,
      listDerivedEvents: () => this.#listEventsOfRecords(),
      onClosing: () => {
        // No peer can correct a closed record.
        this.#waitForPeersUntil = 0;
        this.reportDerivedEvents();
      },
      onClosed: (formerIds) => this.#forget(formerIds),
    });
    try {
      for (const { key } of this.#listDerivedEvents(this.timeline))
        this.#loggedKeys.add(key);
      this.#failures.markCounted(this.#derived.departures);
    } catch {
      // The exporter must start anyway. Its first read gets the same error, and reports it.
    }
  }

  /** All retained events, newest first. The array is reused until something changes. */
  get timeline(): readonly ClusterEvent[] {
    return this.#addEvidenceCached(
      this.#buildTimelineCached(this.#derived, this.#store.eventsVersion),
      this.#managerNamesByNodeId,
      this.#closer.removals,
    );
  }

  /** Why the history is not being saved, if so. */
  get storageError(): string | undefined {
    return this.#store.error;
  }

  /** The last membership that was recorded for the local node in this boot. */
  get currentMembership(): LastRecordedMembership | undefined {
    const record = this.#pendingEntries.at(-1) ?? this.#store.currentRecord;
    return record && { members: record.members, shutdownCount: record.shutdownCount };
  }

  /** The last recorded name of each node, by node ID. */
  get recordedNames(): ReadonlyMap<number, string> {
    return new Map(
      this.#store.localRecords
        .flatMap(({ memberNames = {} }) => Object.entries(memberNames))
        .map(([id, name]) => [Number(id), name]),
    );
  }

  /** The IDs of the members of all recorded rings. */
  get recordedIds(): ReadonlySet<number> {
    return this.#store.recordedIds;
  }

  get #derived(): DerivedMembershipEvents {
    const { recordsVersion, currentRecord } = this.#store;
    // Node names can be read later than the membership, so they are part of the key.
    const names = currentRecord?.members.map((id) => this.resolveNode(id).name);
    const offsets = [...this.#eventLog.peerClocks.offsetsByBootId];
    const derive = () =>
      this.#deriveCached(
        `${recordsVersion} ${names} ${offsets} ${this.#expiryCount} ${this.#closer.isForced}`,
        this.#closer.removals,
      );
    if (Date.now() >= derive().validUntil) this.#expiryCount += 1;
    return derive();
  }

  /**
   * Takes the local node ID and the nodelist of a running Corosync. `formerIds` are the IDs whose
   * machine has gone. Call it before the history is shared.
   */
  confirmNodes(
    localNodeId: number,
    nodes: readonly Node[],
    formerIds: readonly number[],
  ): void {
    const isStart = localNodeId !== this.#localNodeId || this.#awaitsNodes;
    this.#closer.noteRemovals(formerIds, isStart);
    for (const id of formerIds) this.#eventLog.peerClocks.forget(id);
    if (!isStart) this.#closer.closeIfDue(nodes);
    this.#nodes = nodes;
    this.#awaitsNodes = false;
    this.setLocalNodeId(localNodeId, isStart ? nodes : []);
  }

  /**
   * Sets the ID of the local node. Records that were made under another ID, or in a cluster other
   * than that of `nodesAtStart`, are closed.
   */
  setLocalNodeId(localNodeId: number, nodesAtStart: readonly Node[] = []): void {
    const startedAt = this.#pendingEntries[0]?.startedAt ?? Date.now();
    this.#closer.closeIfMoved(localNodeId, nodesAtStart, startedAt);
    this.#localNodeId = localNodeId;
    for (const entry of this.#pendingEntries.splice(0))
      this.#append(localNodeId, entry);
  }

  /** Takes the time that Corosync now needs to remove a failed node, for the next records. */
  setFailureDetectionSeconds(seconds: number | undefined): void {
    this.#membershipLog.detectionMs = seconds && Math.round(1000 * seconds);
  }

  /** Records an event that was observed on this node, and passes it to `onEvent`. */
  record(event: ClusterEvent): void {
    // A node without quorum cannot tell whether a resource runs elsewhere.
    if (event.kind === 'unavailable' && this.#store.currentRecord?.quorate === false)
      return;
    this.#eventLog.record(this.#addFinder(event));
    if (event.kind === 'down' && event.problem === 'stopped') {
      this.#awaitsNodes = true;
      this.#membershipLog.noteCorosyncExited();
    }
    if (event.kind !== 'down' && event.kind !== 'up')
      this.#membershipLog.extendCurrentRecord();
  }

  /**
   * Passes an event to the `onEvent` callback, which normally logs it, without storing it in
   * the history.
   */
  report(event: ClusterEvent): void {
    this.#onEvent(event);
  }

  /**
   * Records the events in a resource manager's list that are not yet known. `clockNodeName` is
   * the node whose clock dated them all, if there is one.
   */
  recordServiceEvents(
    events: readonly ResourceManagerEvent[],
    clockNodeName?: string,
  ): void {
    this.#eventLog.recordServiceEvents(events, clockNodeName);
  }

  /** Records which alerts have started or stopped firing. Call it after each evaluation. */
  recordAlerts(alerts: readonly Alert[]): void {
    this.#alertPeriods.update(alerts, this.#localNodeId);
  }

  /** Records that the local node is still running. It is cheap to call on every read. */
  recordHeartbeat(): void {
    if (this.#localNodeId !== undefined)
      this.#membershipLog.recordHeartbeat(this.resolveNode, this.#nodes, [
        ...this.#closer.removals.keys(),
      ]);
  }

  /** Records that the local Corosync is down after a clean stop. It is cheap to call again. */
  recordCorosyncStopped(): void {
    this.#membershipLog.noteCorosyncStopped();
  }

  /** Notes the resource manager's nodes, watchdog and running services. Call it only with quorum. */
  setResourceManager({ nodes, services, watchdogSeconds }: ResourceManagerState): void {
    // Without nodes, the status is missing. That disarms no watchdog.
    if (nodes.length === 0) return;
    this.#membershipLog.watchdogSeconds = watchdogSeconds;
    const names = new Map(nodes.map(({ id, name }) => [id, name]));
    if ([...names].some(([id, name]) => this.#managerNamesByNodeId.get(id) !== name))
      this.#managerNamesByNodeId = names;
    const findServingMember = (resource: string): string | undefined => {
      const id = this.#store.currentRecord?.members.find((each) =>
        this.getNodeServices(each)?.includes(resource),
      );
      return id === undefined ? undefined : names.get(id);
    };
    for (const event of [
      ...listMissedRecoveries(this.timeline, services, findServingMember),
      ...this.#cloneStates.update(this.timeline, services, this.#localNodeId),
    ])
      this.#store.putEvent(this.#addFinder(event));
  }

  /** Names the local node in an event that says that a resource was found to be down. */
  #addFinder(event: ClusterEvent): ClusterEvent {
    return event.kind === 'unavailable' && this.#localNodeId !== undefined
      ? { ...event, foundBy: this.resolveNode(this.#localNodeId).name }
      : event;
  }

  /** If the wall clock was corrected, shifts the timestamps that it produced in this boot. */
  applyClockCorrection(): void {
    this.#store.applyClockCorrection();
  }

  /** Returns the resources that ran only on a node when it was last known to be online. */
  getNodeServices(nodeId: number): readonly string[] | undefined {
    return this.#membershipLog.servicesByNode.get(nodeId);
  }

  /** Notes which resources run only on an online node, and would be down if it failed. */
  setNodeServices(nodeId: number, services: readonly string[]): void {
    this.#membershipLog.servicesByNode.set(nodeId, services);
  }

  /** Records that the local node entered a new membership, or that its quorum changed. */
  recordMembership(entry: MembershipChange): void {
    const isOfNewCorosync = entry.predatesConnection || this.#pendingEntries.length > 0;
    if (this.#localNodeId === undefined || (this.#awaitsNodes && isOfNewCorosync))
      this.#pendingEntries.push(entry);
    else this.#append(this.#localNodeId, entry);
  }

  #append(localNodeId: number, entry: MembershipChange): void {
    this.#store.applyClockCorrection();
    this.#closer.closeIfIdIsReused(entry);
    const sequence = this.#closer.handleSequenceReset(localNodeId, entry);
    if (entry.quorate && this.#store.hasClosedRecords)
      this.#closer.endStoredOutages(entry);
    this.#membershipLog.append(localNodeId, { ...entry, sequence });
    this.#closer.limitRecords();
  }

  /** Lists the events that follow from the records, as they are stored, oldest first. */
  #listEventsOfRecords(): readonly ClusterEvent[] {
    const { joins, quorumChanges } = this.#derived;
    const departures = this.#listDerivedEvents(this.timeline)
      .map(({ event }) => event)
      .filter(isNodeDeparture)
      .map((event) => ({ ...event, evidence: event.evidence ?? {} }));
    return [...departures, ...joins, ...quorumChanges].sort((a, b) => a.time - b.time);
  }

  /** Forgets what was kept under the ring numbers of closed records, and under `formerIds`. */
  #forget(formerIds: readonly number[]): void {
    const openKeys = new Set(
      this.#listDerivedEvents(this.timeline).map(({ key }) => key),
    );
    for (const key of this.#loggedKeys)
      if (!openKeys.has(key)) this.#loggedKeys.delete(key);
    this.#failures.forget(formerIds, this.#derived.departures);
    for (const id of formerIds) this.#membershipLog.servicesByNode.delete(id);
  }

  /**
   * Merges the events and records in a peer's message, and measures that peer's clock. `now` is
   * the time on the local clock.
   */
  receive(nodeId: number, message: ReceivedPeerHistory, now: number): void {
    this.#waitForPeersUntil = 0;
    if (message.records.length > 0) {
      this.#closer.closeIfSuccessorHasRecords(message.records, this.#nodes);
      this.#membershipLog.merge(message.records);
      this.#closer.limitRecords();
    }
    this.#eventLog.merge(this.resolveNode(nodeId), message, now);
  }

  /** Measures a peer's clock by its report, which also has that peer's measurement of the local clock. */
  receiveClocks(nodeId: number, clocks: ReportedClocks, now: number): void {
    const peer = this.resolveNode(nodeId);
    const { peerClocks } = this.#eventLog;
    peerClocks.measure(peer, clocks, now);
    peerClocks.setLocalLead(peer.name, clocks.clockLeads?.[this.#localNodeId ?? 0]);
  }

  /** How many seconds the peers' clocks are ahead, by node ID. Undefined if none is. */
  get clockLeads(): Readonly<Record<number, number>> | undefined {
    return this.#eventLog.peerClocks.leadSecondsByNodeId;
  }

  /**
   * Returns the events and records that the peers should have. The result is reused until
   * something changes.
   */
  getSharedHistory(): SharedHistory {
    const { eventsVersion, recordsVersion } = this.#store;
    return this.#selectSharedCached(eventsVersion, recordsVersion);
  }

  /**
   * Passes new departures and joins to `onEvent`, and counts new node failures. Call it after
   * the node names have been read.
   */
  reportDerivedEvents(): void {
    const isWaitingForPeers = performance.now() < this.#waitForPeersUntil;
    for (const { event, key } of this.#listDerivedEvents(this.timeline)) {
      if (this.#failures.isCountable(event)) {
        if (isWaitingForPeers && event.node.id === this.#localNodeId) continue;
        this.#failures.count(event);
      }
      if (event.time <= this.#logsSince || this.#loggedKeys.has(key)) continue;
      this.#loggedKeys.add(key);
      this.#onEvent(event);
    }
  }

  /** Returns how often and how recently a node has failed. */
  getFailureStats(nodeId: number, timeline = this.timeline): NodeFailureStats {
    if (this.#closer.removals.has(nodeId)) return { failures: 0 };
    return this.#failures.getStats(this.resolveNode(nodeId), timeline);
  }
}

/**
 * Returns the key that prevents an event from being logged twice. It does not depend on node
 * names or clocks. A node's departure gets a new key, and is logged again, when its
 * explanation changes, such as from "left unexpectedly" to "crashed".
 */
const getLogKey = (event: ClusterEvent): string =>
  `${getEventId(event)} ${isNodeDeparture(event) ? explainAbsence(getAbsence(event)).reason : ''}`;
