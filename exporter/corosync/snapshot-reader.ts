import { CsError, VotequorumFlag, type VotequorumInfo } from '../../src/index.ts';
import type { CorosyncUnreachableReason } from '../model/corosync-unreachable.ts';
import type { ClusterEvent } from '../model/event.ts';
import type { Node } from '../model/node.ts';
import type { DuplicateNodeIdState, PeerExportersState } from '../model/peers.ts';
import type { JoinedRing } from '../model/ring.ts';
import {
  type FreshTask,
  TIMED_OUT,
  withDeadline,
  withFreshResult,
  withTimeoutExcludingOwnDelay,
} from '../util/deadline.ts';
import type { NamedStepExceptionGuard } from '../util/exception-guard.ts';
import type { CorosyncFileAccess, VotequorumConnection } from './client.ts';
import type { RunningCorosyncConfig } from './config.ts';
import { CorosyncConfigReader } from './config-reader.ts';
import type {
  CorosyncDetailContext,
  CorosyncDetailReader,
  CorosyncDetailReaderFactory,
  CorosyncDetails,
} from './detail-reader.ts';
import { HUNG_CALL_TIMEOUT_MS } from './hung-calls.ts';
import { logFailedCall } from './ipc-log.ts';
import { CorosyncLivenessTracker } from './liveness.ts';
import { MembershipTracker } from './membership.ts';
import type { OfflineNodeReader } from './offline-node.ts';
import type { CorosyncSession, CorosyncSessionListener } from './session.ts';
import type { CorosyncState } from './state.ts';
import { readNumericStats } from './stats.ts';
import { listStatsKeys } from './stats-keys.ts';
import { hasVotequorumFlag } from './votequorum.ts';

const PROBE_TIMEOUT_MS = 1_000;
const DETAIL_TIMEOUT_MS = 2_000;
/** The time that the details get even if the deadline of the read has already passed. */
const MIN_DETAIL_WAIT_MS = 200;
/** The end of a read is kept for the files that describe a node whose Corosync has stopped. */
const FILE_RESERVE_MS = 100;
/** Counts the shutdown announcements (`corosync-cfgtool -H`) that Corosync has received. */
const SHUTDOWN_COUNT_KEY = 'runtime.services.cfg.2.rx';

/**
 * Why Corosync is unreachable, by the result code of a failed connection attempt. Codes that
 * are not listed prove no particular reason.
 */
const OUTAGE_BY_ERROR_CODE: ReadonlyMap<number | undefined, CorosyncUnreachableReason> =
  new Map([
    [CsError.CS_ERR_ACCESS, 'refused'],
    [CsError.CS_ERR_NOT_EXIST, 'isolated'],
    [CsError.CS_ERR_NO_SPACE, 'full'],
    [CsError.CS_ERR_NO_MEMORY, 'full'],
  ]);

/**
 * The state that is read directly from the local Corosync. The reports of other exporters and
 * the event history are added to it later.
 */
export type LocalCorosyncSnapshot = Omit<
  CorosyncState,
  | keyof PeerExportersState
  | keyof DuplicateNodeIdState
  | 'historyStartedAt'
  | 'events'
  | 'measureQuorumPeriods'
>;

/** The result of one read of Corosync. */
export interface CorosyncSnapshotWithErrors {
  readonly snapshot: LocalCorosyncSnapshot;
  /**
   * The exceptions thrown while parts of the snapshot were read, such as the links or the CPG
   * groups. Those parts are missing from the snapshot.
   */
  readonly errors: readonly unknown[];
}

/** Receives what a `CorosyncSnapshotReader` observes, both during and between reads. */
export interface CorosyncChangeListener {
  /**
   * Called when a knet link goes up or down, the quorum device changes its vote, or Corosync
   * was not scheduled in time.
   */
  onEvent(event: ClusterEvent): void;
  /** Corosync has started or stopped responding. `isStart`: it answered the first probe. */
  onLivenessChange(event: ClusterEvent, isStart: boolean): void;
  /** The local node has gained or lost quorum. */
  onQuorumChange(event: ClusterEvent): void;
  /** The local node has entered these rings, oldest first. */
  onRings(rings: readonly JoinedRing[]): void;
  /** A read has found this configuration to be current. Its snapshot is built afterwards. */
  onConfiguration(configuration: RunningCorosyncConfig, localId: number): void;
}

/** What a `CorosyncSnapshotReader` reads, and where its events go. */
export interface CorosyncSnapshotReaderOptions {
  readonly session: CorosyncSession;
  readonly files: CorosyncFileAccess;
  readonly readOfflineNode?: OfflineNodeReader | undefined;
  readonly listener: CorosyncChangeListener;
  /** The reads that the collectors add to each snapshot. */
  readonly detailReaders: readonly CorosyncDetailReaderFactory[];
  /** Catches exceptions in the handling of quorum events. */
  readonly guard: NamedStepExceptionGuard;
  /** Selects additional keys of the stats map. */
  readonly statsPattern: RegExp | undefined;
  readonly simulated: boolean;
}

/** Corosync's response to the liveness probe. */
interface ProbeResponse {
  readonly quorate: boolean;
  /**
   * The votes and flags that votequorum reports for the local node. Undefined without
   * votequorum.
   */
  readonly votes?: VotequorumInfo;
  /** The total votes as another member counts them. */
  readonly totalVotesAtPeer?: number;
}

type DetailResult =
  | { readonly details: CorosyncDetails | undefined }
  | { readonly error: unknown };

/**
 * Takes snapshots of the local Corosync. A read has a deadline, and omits whatever Corosync
 * has not confirmed by then. docs/design/corosync-ipc.md explains the order of its steps.
 */
export class CorosyncSnapshotReader {
  readonly #options: CorosyncSnapshotReaderOptions;
  readonly #session: CorosyncSession;
  readonly #liveness: CorosyncLivenessTracker;
  readonly #membership: MembershipTracker;
  readonly #config: CorosyncConfigReader;
  readonly #detailReaders: readonly CorosyncDetailReader[];
  #localId: number | undefined;
  /** Whether the quorum device voted for this node at the last probe. */
  #isDeviceVoting: boolean | undefined;
  /** votequorum's flags at the last probe. */
  #flags: number | undefined;
  #lastReadAt = Number.NEGATIVE_INFINITY;
  /** When the last probe began, or Corosync was found to have exited, if that was later. */
  #unansweredSince = 0;
  #quorumEventCount = 0;

  readonly #probeLiveness = withFreshResult(
    () => this.#askQuorum(),
    (task) => withTimeoutExcludingOwnDelay(PROBE_TIMEOUT_MS, task),
  );
  readonly #probeSync = withDeadline(
    Number.POSITIVE_INFINITY,
    withTimeoutExcludingOwnDelay(PROBE_TIMEOUT_MS, () =>
      this.#session.waitUntilRequestsAreAccepted(),
    ),
  );
  readonly #configTask = createDetailTask(() => this.#readConfig());
  /**
   * The tasks that read the optional parts of a snapshot, such as links, CPG groups and
   * files. Each has its own deadline, so a slow one does not lose the others' results.
   */
  readonly #detailTasks: readonly FreshTask<DetailResult>[];

  constructor(options: CorosyncSnapshotReaderOptions) {
    const { session, listener, statsPattern } = options;
    this.#options = options;
    this.#session = session;
    this.#config = new CorosyncConfigReader(options.files);
    this.#liveness = new CorosyncLivenessTracker((event, isStart) =>
      listener.onLivenessChange(event, isStart),
    );
    this.#membership = new MembershipTracker(
      { enter: (rings) => listener.onRings(rings) },
      (event) => listener.onQuorumChange(event),
    );
    session.subscribe(this.#createSessionListener());
    const context: CorosyncDetailContext = {
      session,
      files: options.files,
      config: this.#config,
      membership: this.#membership,
      getLocalId: () => this.#localId,
      getVotequorumFlags: () =>
        this.#membership.hasProvider ? this.#flags : undefined,
      onEvent: (event) => listener.onEvent(event),
    };
    this.#detailReaders = options.detailReaders.map((create) => create(context));
    this.#detailTasks = [
      ...this.#detailReaders.flatMap(({ reads }) => reads),
      () => this.#joinLockGroup(),
      () => this.#checkStateDir(),
      ...(statsPattern ? [() => this.#readSelectedStats(statsPattern)] : []),
    ].map(createDetailTask);
  }

  /** When the last read started, on the monotonic clock. */
  get lastReadAt(): number {
    return this.#lastReadAt;
  }

  /** Whether Corosync has announced a change of configuration or links since it was read. */
  get hasUnreadChanges(): boolean {
    return (
      (this.#session.cmap.connected && !this.#config.isCurrent) ||
      this.#detailReaders.some((reader) => reader.hasUnreadChanges?.())
    );
  }

  /** Makes the next read look at the files again, as a decision on a reboot needs. */
  discardCaches(): void {
    for (const reader of this.#detailReaders) reader.discardCache?.();
  }

  /** The quorum state in Corosync's last notification, which can be newer than a snapshot. */
  get isQuorate(): boolean {
    return this.#membership.quorum.quorate ?? false;
  }

  /** Returns the node with this ID, named as in the configuration. */
  resolveNode(id: number): Node {
    return this.#config.resolveNode(id);
  }

  /** Forgets the joins and leaves of machines that have left the cluster for good. */
  forgetNodes(ids: readonly number[]): void {
    for (const id of ids) this.#membership.countsByNode.delete(id);
  }

  /** Reads how many shutdown announcements Corosync has received since it started. */
  async readShutdownCount(): Promise<number | undefined> {
    await this.#session.waitUntilRequestsAreAccepted();
    const count = await this.#session.cmap.use((cmap) => cmap.get(SHUTDOWN_COUNT_KEY));
    return count === undefined ? undefined : Number(count);
  }

  /**
   * Takes a snapshot of what Corosync confirms from now on, and omits the details and files
   * that have not arrived by `until`. The liveness probe has a timeout of its own, because it
   * would report a fault if it were cut short.
   */
  async read(until: number): Promise<CorosyncSnapshotWithErrors> {
    const since = performance.now();
    this.#lastReadAt = since;
    const detailsUntil = until - FILE_RESERVE_MS;
    const { lastingFailures } = this.#session;
    const failuresBefore = lastingFailures.countsAfterLastRead;
    const probed = await this.#probeAndDrain(since);
    // During a membership change, no request may be sent except to votequorum.
    const wasSyncing =
      probed !== undefined &&
      (this.#isSyncing ||
        (this.#session.isHoldingRequests &&
          (await this.#probeSync(detailsUntil - MIN_DETAIL_WAIT_MS)) === TIMED_OUT));
    const results =
      probed && !wasSyncing ? await this.#readDetails(since, detailsUntil) : [];
    // Corosync can have stopped meanwhile, or have begun a membership change.
    const response = this.#liveness.outage ? undefined : probed;
    const syncing = response !== undefined && (wasSyncing || this.#isSyncing);
    if (syncing) this.#session.abortStalledRequests();
    if (!response) lastingFailures.noteOutage();
    else if (syncing) lastingFailures.noteMembershipChange();
    else lastingFailures.noteCompleteRead(failuresBefore);
    const details: CorosyncDetails = {};
    const errors: unknown[] = [];
    for (const result of results) {
      if ('error' in result) errors.push(result.error);
      else Object.assign(details, result.details);
    }
    const { value } = this.#config;
    if (response && !syncing && this.#isConfigCurrent && value && this.#localId)
      this.#options.listener.onConfiguration(value, this.#localId);
    const snapshot = this.#buildSnapshot(response, syncing, details);
    if (snapshot.up || !this.#options.readOfflineNode) return { snapshot, errors };
    const offlineNode = await this.#options.readOfflineNode(until);
    return { snapshot: { ...snapshot, offlineNode }, errors };
  }

  /**
   * False while the quorum events cannot be read, and from an exception in one of them until
   * the next event of the same kind.
   */
  get #isMembershipKnown(): boolean {
    const { guard } = this.#options;
    return (
      !this.#session.quorum.hasDispatchFailed &&
      !guard.isFailing('nodelist') &&
      !guard.isFailing('quorum')
    );
  }

  get #isSyncing(): boolean {
    return this.#membership.syncing && this.#isMembershipKnown;
  }

  get #isConfigCurrent(): boolean {
    const { cmap } = this.#session;
    return this.#config.isCurrent && cmap.connected && !cmap.hasDispatchFailed;
  }

  #createSessionListener(): CorosyncSessionListener {
    return {
      onQuorumConnected: (hasProvider) => {
        this.#membership.handleReconnect(this.#localId, hasProvider);
      },
      onQuorumEvent: (event, heldBackMs) => {
        this.#quorumEventCount += 1;
        this.#options.guard.run(event.kind, () =>
          this.#membership.handle(event, heldBackMs),
        );
        // The members' addresses are in cmap, and a reload may have just added them.
        this.#config.invalidateMembers();
      },
      // Corosync might be running again before the next probe.
      onQuorumDisconnected: () => {
        this.#unansweredSince = performance.now();
        this.#liveness.recordProbe('stopped');
        this.#session.lastingFailures.noteOutage();
      },
      onCmapConnected: () => this.#config.reset(),
      onConfigChange: ({ key }) => this.#config.handleChange(key),
    };
  }

  /**
   * Checks that Corosync responds, and then handles the queued events. In this order, the
   * events are at least as recent as the response.
   */
  async #probeAndDrain(since: number): Promise<ProbeResponse | undefined> {
    const session = this.#session;
    const eventCount = this.#quorumEventCount;
    const response = await this.#probeLiveness(since);
    if (response === TIMED_OUT) {
      session.drain();
      this.#liveness.recordProbe(this.#classifyTimeout());
      return undefined;
    }
    this.#liveness.recordProbe(this.#classifyOutage(response));
    session.drain();
    // An event since the request can be newer than the response. During a membership change,
    // the response is provisional.
    if (
      response &&
      session.quorum.hasDispatchFailed &&
      eventCount === this.#quorumEventCount &&
      !session.isHoldingRequests
    )
      this.#membership.quorum.handleProbe(response.quorate);
    return response;
  }

  /**
   * A dispatch notices at once that Corosync has exited, but a call needs longer than the probe's
   * timeout. So after an exit, only a probe that hangs for longer still proves a frozen successor.
   */
  #classifyTimeout(): CorosyncUnreachableReason {
    const mayHaveExited =
      this.#liveness.outage === 'stopped' &&
      performance.now() - this.#unansweredSince < HUNG_CALL_TIMEOUT_MS;
    return mayHaveExited ? 'stopped' : 'frozen';
  }

  #classifyOutage(
    response: ProbeResponse | undefined,
  ): CorosyncUnreachableReason | undefined {
    // The poll loop can have noticed an exit while the response was on its way.
    if (response !== undefined && this.#session.quorum.connected) return undefined;
    return OUTAGE_BY_ERROR_CODE.get(this.#session.quorum.connectErrorCode) ?? 'stopped';
  }

  /**
   * The liveness probe. Corosync answers it even during a membership change, so no response
   * means that Corosync is frozen or not running.
   */
  async #askQuorum(): Promise<ProbeResponse | undefined> {
    const { quorum, votequorum } = this.#session;
    this.#unansweredSince = performance.now();
    if (!quorum.connected) await quorum.connect();
    if (!quorum.connected) return undefined;
    // votequorum comes first: a request to quorum waits for the end of a membership change.
    const response = this.#membership.hasProvider
      ? await votequorum.use((connection) => this.#readVotes(connection))
      : undefined;
    // A probe that began on a Corosync that has exited must not go on with its successor.
    if (response || !quorum.connected) return response;
    this.#flags = undefined;
    const quorate = await quorum.use((connection) => connection.getquorate());
    return quorate === undefined ? undefined : { quorate };
  }

  async #readVotes(votequorum: VotequorumConnection): Promise<ProbeResponse> {
    const votes = await votequorum.getinfo(0);
    this.#localId = votes.nodeid;
    this.#flags = votes.flags;
    this.#trackDeviceVote(votes);
    const otherId = this.#membership.members?.find((id) => id !== votes.nodeid) ?? 0;
    // A quorum device can vote for some nodes only. The call fails if the other node has
    // just left.
    const otherVotes = this.#config.value?.qdevice
      ? await votequorum.getinfo(otherId).catch((error: unknown) => {
          logFailedCall('votequorum', error);
          return votes;
        })
      : votes;
    return {
      votes,
      totalVotesAtPeer: otherVotes.totalVotes,
      quorate: hasVotequorumFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_QUORATE),
    };
  }

  #trackDeviceVote(votes: VotequorumInfo): void {
    const isVoting = hasVotequorumFlag(
      votes,
      VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE,
    );
    const { listener } = this.#options;
    if (this.#isDeviceVoting === !isVoting)
      listener.onEvent({ time: Date.now(), kind: 'device', votes: isVoting });
    this.#isDeviceVoting = isVoting;
  }

  async #readDetails(
    since: number,
    deadline: number,
  ): Promise<readonly DetailResult[]> {
    const until = Math.max(deadline, performance.now() + MIN_DETAIL_WAIT_MS);
    const needsConfig = !this.#isConfigCurrent || this.#localId === undefined;
    const results = [
      // An older run is as good: Corosync announces every change of the configuration.
      ...(needsConfig ? [await this.#configTask(Number.NEGATIVE_INFINITY, until)] : []),
      ...(await Promise.all(this.#detailTasks.map((task) => task(since, until)))),
    ];
    return results.filter((result) => typeof result === 'object');
  }

  async #readConfig(): Promise<undefined> {
    const { cpg, cmap } = this.#session;
    // Without votequorum, the probe does not show that a restarted Corosync has another ID.
    if (
      this.#localId === undefined ||
      !(this.#membership.hasProvider || cmap.connected)
    )
      this.#localId =
        (await cpg.use((connection) => connection.localGet())) ?? this.#localId;
    // Connecting starts the tracking, which reveals changes that happen during the read.
    await cmap.connect();
    await this.#config.read(cmap, () => ({
      members: this.#membership.members ?? [],
      seen: [...this.#membership.countsByNode.keys()],
    }));
  }

  /**
   * Joins the CPG group of the reboot lock, if `cpg.join` is on. Joining is a request to
   * Corosync, so it has to wait until no membership change is in progress.
   */
  async #joinLockGroup(): Promise<undefined> {
    if (this.#session.joinsGroups) await this.#session.lockGroup.connect();
  }

  async #checkStateDir(): Promise<CorosyncDetails | undefined> {
    const { value, running } = this.#config;
    if (!value || !running) return undefined;
    return {
      isStateDirWritable: await this.#options.files.isStateDirWritable(value.stateDir),
    };
  }

  async #readSelectedStats(pattern: RegExp): Promise<CorosyncDetails | undefined> {
    const { running } = this.#config;
    if (!running) return undefined;
    const keys = listStatsKeys(running.value.nodes, this.#localId).filter((key) =>
      pattern.test(key),
    );
    return {
      stats: await this.#session.stats.use((map) => readNumericStats(map, keys)),
    };
  }

  #buildSnapshot(
    response: ProbeResponse | undefined,
    syncing: boolean,
    details: CorosyncDetails,
  ): LocalCorosyncSnapshot {
    const up = response !== undefined;
    const isStable = up && !syncing;
    // Corosync can refuse some connections and accept others.
    const refusal = this.#session.connectErrorCodes
      .map((code) => OUTAGE_BY_ERROR_CODE.get(code))
      .find((outage) => outage !== undefined);
    const counters: CorosyncDetails = {};
    for (const reader of this.#detailReaders)
      Object.assign(counters, reader.getCounters?.());
    return {
      time: Date.now(),
      simulated: this.#options.simulated,
      up,
      syncing,
      downSeconds: this.#liveness.downSeconds,
      outage: this.#liveness.outage ?? refusal,
      libraryFailure: this.#session.lastingFailures.description,
      ...this.#session.state,
      localId: this.#localId,
      configuration: this.#config.value,
      configurationConfirmed: isStable && this.#isConfigCurrent,
      votes: response?.votes,
      totalVotesAtPeer: this.#isMembershipKnown
        ? response?.totalVotesAtPeer
        : undefined,
      ...this.#membership.getSnapshot(
        response?.quorate,
        isStable && this.#isMembershipKnown,
      ),
      membershipStats: this.#countJoinsAndLeaves(),
      schedulingDelayCount: 0,
      ...(isStable && details),
      ...counters,
    };
  }

  /**
   * Returns how often each node has joined and left the local partition. It covers every node
   * that is configured, or has been a member and was not removed.
   */
  #countJoinsAndLeaves(): LocalCorosyncSnapshot['membershipStats'] {
    const { countsByNode: moves } = this.#membership;
    const configuredIds = this.#config.value?.nodes.map(({ id }) => id) ?? [];
    return [...new Set([...moves.keys(), ...configuredIds])].map((id) => ({
      // Not the resolved node itself, whose name follows later reloads.
      node: { id, name: this.resolveNode(id).name },
      ...(moves.get(id) ?? { joins: 0, leaves: 0 }),
    }));
  }
}

/**
 * Wraps a function that reads one part of a snapshot, so that it has a deadline and returns
 * an exception as a result instead of throwing it.
 */
function createDetailTask(
  read: () => Promise<CorosyncDetails | undefined>,
): FreshTask<DetailResult> {
  return withFreshResult<DetailResult>(
    () =>
      read().then(
        (details) => ({ details }),
        (error: unknown) => ({ error }),
      ),
    (task) => withDeadline(DETAIL_TIMEOUT_MS, task),
  );
}
