import type { CpgEvent } from '../../src/index.ts';
import type { CorosyncFileAccess } from '../corosync/client.ts';
import {
  getFailureDetectionSeconds,
  type RunningCorosyncConfig,
} from '../corosync/config.ts';
import type { CorosyncChangeListener } from '../corosync/snapshot-reader-options.ts';
import type { LocalCorosyncSnapshot } from '../corosync/state.ts';
import type { ClusterEvent, QuorumPeriodsByEvent } from '../model/event.ts';
import { removeExitReason } from '../model/exit-reason.ts';
import type { HistoryState } from '../model/history-state.ts';
import type { RebootLockState } from '../model/peers.ts';
import type { Alert } from '../model/problem.ts';
import type {
  ObservedChange,
  ResourceManagerEvent,
  ResourceManagerState,
} from '../model/service.ts';
import {
  NO_SHARED_HISTORY,
  type PeerHistoryUpdate,
  type SharedHistory,
} from '../model/shared-history.ts';
import { NamedStepExceptionGuard } from '../util/exception-guard.ts';
import { memoizeByObjectIdentity, memoizeLast } from '../util/memoize.ts';
import { EventHistory, type EventHistoryOptions } from './history.ts';
import { measureQuorumPeriods } from './incidents/quorum-periods.ts';
import { CleanShutdownDetector } from './recording/clean-shutdown.ts';
import { CorosyncChangeDetector } from './recording/corosync-changes.ts';
import { CorosyncExitDetector } from './recording/corosync-exit.ts';
import { HistoryStore } from './storing/store.ts';

/** The sources of a `HistoryRecorder`. */
export interface HistoryRecorderOptions extends EventHistoryOptions {
  readonly files: CorosyncFileAccess;
  /** Whether the exporter is in the CPG group of its peers. */
  readonly joinsGroups: boolean;
  /** Without this, no exit reason is taken from a peer, and none that is stored is passed on. */
  readonly showsExitReasons?: boolean | undefined;
  readonly readShutdownCount: () => Promise<number | undefined>;
  readonly getRebootLock: () => RebootLockState;
  readonly onError: (error: unknown) => void;
}

/** The part of a collector's report that the history records. */
interface ComponentObservations {
  readonly events?: readonly ResourceManagerEvent[] | undefined;
  readonly changes?: readonly ObservedChange[] | undefined;
  readonly eventClockNodeName?: string | undefined;
  readonly servicesByNode?: readonly {
    readonly id?: number | undefined;
    readonly services: readonly string[];
  }[];
}

interface EvaluatedState extends LocalCorosyncSnapshot, Pick<HistoryState, 'events'> {
  readonly alerts: readonly Alert[];
  readonly manager: ResourceManagerState;
}

// The results keep their identity, by which their users recognize that nothing has changed.
const filterEvent = memoizeByObjectIdentity(removeExitReason<ClusterEvent>);
const filterEvents = memoizeByObjectIdentity((events: readonly ClusterEvent[]) =>
  events.map((event) => (event.kind === 'failed' ? filterEvent(event) : event)),
);
const filterHistory = memoizeByObjectIdentity(
  (history: SharedHistory): SharedHistory => ({
    ...history,
    events: filterEvents(history.events),
  }),
);

/**
 * The monitor's interface to the event history, with one method for each stage of a read. No
 * method throws, so the cluster is still monitored if the history fails.
 */
export class HistoryRecorder {
  /** Receives the changes of Corosync, both during and between reads. */
  readonly listener: Omit<CorosyncChangeListener, 'onConfiguration'>;
  readonly #history: EventHistory;
  readonly #store: HistoryStore;
  readonly #guard: NamedStepExceptionGuard;
  readonly #shutdowns: CleanShutdownDetector;
  readonly #exits: CorosyncExitDetector;
  readonly #corosyncChanges = new CorosyncChangeDetector();
  readonly #joinsGroups: boolean;
  readonly #showsExitReasons: boolean;
  readonly #deferQuorumPeriods: (
    timeline: readonly ClusterEvent[],
  ) => () => QuorumPeriodsByEvent;

  constructor(options: HistoryRecorderOptions) {
    const { store = new HistoryStore() } = options;
    const history = new EventHistory({ ...options, store });
    const guard = new NamedStepExceptionGuard(options.onError);
    this.#history = history;
    this.#store = store;
    this.#guard = guard;
    this.#joinsGroups = options.joinsGroups;
    this.#showsExitReasons = options.showsExitReasons ?? false;
    // The timeline is a new array whenever the records have changed.
    this.#deferQuorumPeriods = memoizeLast((timeline: readonly ClusterEvent[]) => {
      const { records } = store;
      return () =>
        guard.run('quorum periods', () =>
          measureQuorumPeriods(timeline, records, history.resolveNode),
        ) ?? new Map();
    });
    this.#shutdowns = new CleanShutdownDetector(
      history,
      options.readShutdownCount,
      options.getRebootLock,
      async () => {
        if (await this.#exits.handleRestart()) this.#recordCleanStop();
      },
    );
    this.#exits = new CorosyncExitDetector(options.files);
    this.listener = {
      onEvent: (event) => guard.run('event', () => history.record(event)),
      onLivenessChange: (event, isStart) =>
        guard.run('event', () => this.#recordLiveness(event, isStart)),
      // Only logged, because the history derives quorum events from the rings.
      onQuorumChange: (event) => guard.run('event', () => history.report(event)),
      onRings: (rings) => this.#shutdowns.enter(rings),
    };
  }

  /** All retained events, newest first. */
  get events(): readonly ClusterEvent[] {
    const events = this.#guard.run('timeline', () => this.#history.timeline) ?? [];
    return this.#showsExitReasons ? events : filterEvents(events);
  }

  /** The events, and a function that measures their losses of quorum when a page needs them. */
  get timeline(): Pick<HistoryState, 'events' | 'measureQuorumPeriods'> {
    const { events } = this;
    const measure = this.#guard.run('quorum', () => this.#deferQuorumPeriods(events));
    // Otherwise, the error would be reported until the next request for a page.
    if (this.#guard.isFailing('quorum periods')) measure?.();
    return { events, ...(measure && { measureQuorumPeriods: measure }) };
  }

  /** The last exception of each step that is failing. */
  get errors(): readonly unknown[] {
    return this.#guard.errors;
  }

  /** Why the history is not being saved, if so. */
  get storageError(): string | undefined {
    return this.#history.storageError;
  }

  /** The last recorded name of each node, by node ID. */
  get recordedNames(): ReadonlyMap<number, string> {
    return this.#history.recordedNames;
  }

  /** The IDs of the members of all recorded rings. */
  get recordedIds(): ReadonlySet<number> {
    return this.#history.recordedIds;
  }

  /** Takes the local node ID, the running configuration, and the IDs whose machine has gone. */
  confirmConfiguration(
    localId: number,
    configuration: RunningCorosyncConfig,
    formerIds: readonly number[],
  ): void {
    this.#history.setFailureDetectionSeconds(
      getFailureDetectionSeconds({ configuration }),
    );
    this.#guard.run('nodes', () =>
      this.#history.confirmNodes(localId, configuration.nodes, formerIds),
    );
  }

  /** Notes which exporters have joined or left their CPG group. */
  handleGroupEvent(event: CpgEvent): void {
    if (event.kind === 'confchg') this.#shutdowns.handleGroupChange(event);
  }

  /** If Corosync is down, finds out whether it has exited cleanly. */
  async detectCleanStop(snapshot: LocalCorosyncSnapshot): Promise<void> {
    if (await this.#exits.hasStoppedCleanly(snapshot)) this.#recordCleanStop();
  }

  #recordCleanStop(): void {
    this.#guard.run('exit', () => this.#history.recordCorosyncStopped());
  }

  /** Records a snapshot of Corosync, and returns what the history adds to it. */
  recordCorosync(snapshot: LocalCorosyncSnapshot): HistoryState {
    const [history, guard] = [this.#history, this.#guard];
    guard.run('clock', () => history.applyClockCorrection());
    if (!snapshot.syncing)
      guard.run('derived events', () => history.reportDerivedEvents());
    const { events } = this;
    const membershipStats = this.addFailureStats(snapshot, events);
    guard.run('heartbeat', () => {
      // Rings wait for the nodelist, unless it cannot be read.
      if (snapshot.outage && snapshot.localId !== undefined)
        history.setLocalNodeId(snapshot.localId);
      if (snapshot.up) history.recordHeartbeat();
    });
    const hasHadQuorum = guard.run('quorum', () => this.#store.hasHadQuorum);
    const historyStartedAt = this.#store.since;
    const { isExitHidden } = this.#exits;
    return { membershipStats, historyStartedAt, hasHadQuorum, isExitHidden, events };
  }

  /** Returns the joins and leaves of each node, with its failures according to `events`. */
  addFailureStats(
    snapshot: LocalCorosyncSnapshot,
    events: readonly ClusterEvent[],
  ): HistoryState['membershipStats'] {
    return snapshot.membershipStats.map(({ node, joins, leaves }) => ({
      node,
      joins,
      leaves,
      ...this.#guard.run('failures', () =>
        this.#history.getFailureStats(node.id, events),
      ),
      // Outside the CPG group, a clean shutdown of another node can look like a failure.
      ...(!this.#joinsGroups && { failures: undefined }),
      ...(!this.#joinsGroups &&
        node.id !== snapshot.localId && {
          lastFailureAt: undefined,
          failureAgeSeconds: undefined,
        }),
    }));
  }

  /** Records the operator's changes to Corosync, and what the collectors have observed. */
  recordComponents(
    corosync: LocalCorosyncSnapshot,
    reports: readonly ComponentObservations[],
  ): void {
    const history = this.#history;
    this.#guard.run('operator', () => {
      for (const event of this.#corosyncChanges.update(corosync)) history.record(event);
    });
    this.#guard.run('services', () => {
      for (const report of reports) {
        for (const { id, services } of report.servicesByNode ?? [])
          if (id !== undefined) history.setNodeServices(id, services);
        history.recordServiceEvents(report.events ?? [], report.eventClockNodeName);
        for (const change of report.changes ?? []) history.record(change);
      }
    });
  }

  /** Merges the peers' messages, and returns what the peers should be sent. */
  exchange(
    { clocks, messages }: PeerHistoryUpdate,
    now: number,
  ): {
    readonly shared: SharedHistory;
    readonly clockLeads: Readonly<Record<number, number>> | undefined;
  } {
    const filter = (history: SharedHistory): SharedHistory =>
      this.#showsExitReasons ? history : filterHistory(history);
    const shared = this.#guard.run('exchange', () => {
      for (const [nodeId, each] of clocks)
        this.#history.receiveClocks(nodeId, each, now);
      for (const [nodeId, history] of messages)
        this.#history.receive(nodeId, filter(history), now);
      this.#history.reportDerivedEvents();
      return this.#history.getSharedHistory();
    });
    return {
      shared: filter(shared ?? NO_SHARED_HISTORY),
      clockLeads: this.#history.clockLeads,
    };
  }

  /** Records the alerts and the state of the resource manager. */
  recordEvaluation({ alerts, manager, quorum }: EvaluatedState): void {
    this.#guard.run('alerts', () => this.#history.recordAlerts(alerts));
    if (quorum?.quorate)
      this.#guard.run('manager', () => this.#history.setResourceManager(manager));
  }

  /**
   * Records in the event history that Corosync has started or stopped responding. The first
   * response after the exporter starts (`isStart`) is only logged, unless the history last
   * recorded Corosync as down.
   */
  #recordLiveness(event: ClusterEvent, isStart: boolean): void {
    const last = this.#history.timeline.find(
      ({ kind }) => kind === 'up' || kind === 'down',
    );
    if (isStart && last?.kind !== 'down') this.#history.report(event);
    else this.#history.record(event);
  }
}
