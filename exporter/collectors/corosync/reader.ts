import { setTimeout as sleep } from 'node:timers/promises';
import {
  type CmapEvent,
  CmapMap,
  type CmapValue,
  type CpgEvent,
  CsError,
  type QuorumEvent,
  TrackFlags,
  VotequorumFlag,
  type VotequorumInfo,
} from '../../../src/index.ts';
import type {
  CmapConnection,
  CorosyncClient,
  CpgConnection,
  QuorumConnection,
  VotequorumConnection,
} from '../../corosync-client/client.ts';
import {
  type ConnectionsState,
  ManagedConnection,
} from '../../corosync-client/connection.ts';
import { CleanShutdownDetector } from '../../history/clean-shutdown.ts';
import type { EventHistory } from '../../history/history.ts';
import type { CorosyncOutage } from '../../model/event.ts';
import {
  DuplicateNodeDetector,
  readUptimeSeconds,
} from '../../peers/duplicate-node.ts';
import { PeerExchange, type PeerReport } from '../../peers/exchange.ts';
import { RebootLock } from '../../peers/reboot-lock.ts';
import { TIMED_OUT, withDeadline } from '../../util/deadline.ts';
import { memoizeLast } from '../../util/memoize.ts';
import { getFailureDetectionSeconds } from './config.ts';
import { findConfigDrift } from './config-drift.ts';
import { ConfigurationReader, trackConfiguration } from './config-reader.ts';
import { CpgGroupReader, REBOOT_LOCK_GROUP } from './cpg-groups.ts';
import { LinkReader, listDownLinks } from './links.ts';
import { LivenessTracker } from './liveness.ts';
import { type MembershipState, MembershipTracker } from './membership.ts';
import type { CmapSettings } from './nodelist.ts';
import type { CorosyncState } from './state.ts';
import { readSelectedStats, StatsMap } from './stats.ts';
import { readCorosync2Totem, TotemReader } from './totem.ts';
import { hasFlag } from './votequorum.ts';

/**
 * Everything is read at least this often. Scrapes read it, too, and most people scrape
 * every 15 seconds.
 */
const CHECK_INTERVAL = 16_000;
const PROBE_DEADLINE = 1_000;
const DEADLINE = 2_000;
/** A read never takes longer. */
const READ_LIMIT = 2_800;

export interface ReaderOptions {
  readonly corosync: CorosyncClient;
  /**
   * Milliseconds to rest after each change, so that a restless cluster does not keep
   * the exporter busy.
   */
  readonly interval?: number;
  /** Share views with the other exporters. */
  readonly join: boolean;
  /** Keys of the statistics map to read besides what the exporter needs. */
  readonly stats?: RegExp | undefined;
  readonly simulated?: boolean;
}

/** How corosync answered. */
interface Answer {
  readonly quorate: boolean;
  /** Undefined without votequorum. */
  readonly votes?: VotequorumInfo;
  readonly votesOfOthers?: number;
}

/** Asks Corosync for everything, and hears what happens meanwhile. */
export class CorosyncReader {
  readonly #quorum = new ManagedConnection<QuorumConnection, QuorumEvent>('quorum', {
    connect: () => this.#options.corosync.quorum(),
    setUp: (quorum) => {
      this.#membership.restart(this.#localId, quorum.provider);
      return quorum.trackstart(
        TrackFlags.CS_TRACK_CURRENT | TrackFlags.CS_TRACK_CHANGES,
      );
    },
    handle: (event) => {
      // Corosync tells the process groups first.
      this.#cpg.drain();
      if (event.members.length === 1) this.#twins.forget();
      this.#membership.handle(event);
      // The addresses of members are in cmap, and perhaps a reload has just added them.
      this.#configuration.change();
    },
  });
  readonly #votequorum = new ManagedConnection<VotequorumConnection, never>(
    'votequorum',
    {
      connect: () => this.#options.corosync.votequorum(),
    },
  );
  readonly #cpg = new ManagedConnection<CpgConnection, CpgEvent>('cpg', {
    connect: () => this.#options.corosync.cpg(),
    setUp: async (cpg) => {
      this.#groups.refresh();
      this.#age = readUptimeSeconds();
      if (this.#options.join) await this.#peers.join(cpg);
    },
    handle: (event) => {
      this.#peers.handle(event);
      if (event.kind !== 'confchg') return;
      this.#goodbyes.hear(event);
      // Our own group appears in the list only now.
      this.#groups.refresh();
    },
  });
  /**
   * The exporter wakes up for each message here, so nobody says anything but questions.
   */
  readonly #questions = new ManagedConnection<CpgConnection, CpgEvent>('cpg', {
    connect: () => this.#options.corosync.cpg(),
    setUp: (cpg) => cpg.join(REBOOT_LOCK_GROUP),
    handle: (event) => this.reservations.handle(event),
  });
  readonly #cmap = new ManagedConnection<CmapConnection, CmapEvent>('cmap', {
    connect: () => this.#options.corosync.cmap(0),
    setUp: async (cmap) => {
      this.#configuration.restart();
      await trackConfiguration(cmap);
    },
    handle: () => this.#configuration.change(),
  });
  readonly #statistics = new ManagedConnection<CmapConnection, CmapEvent>(
    'cmap_stats',
    {
      connect: () => this.#options.corosync.cmap(CmapMap.CMAP_MAP_STATS),
      setUp: () => this.#announced.clear(),
      handle: ({ key, value }) => {
        this.#announced.set(key, value);
        if (key.startsWith('stats.knet.')) this.#links.changed = true;
      },
    },
  );
  readonly #channels = [
    this.#quorum,
    this.#votequorum,
    this.#cpg,
    this.#cmap,
    this.#statistics,
  ] as const;

  readonly #announced = new Map<string, CmapValue | undefined>();

  readonly #options: ReaderOptions;
  readonly #story: EventHistory;
  readonly #health = new LivenessTracker((change, isStart) => {
    const wasDown =
      this.#story.list.find(({ kind }) => kind === 'up' || kind === 'down')?.kind ===
      'down';
    // Nothing has happened if the exporter starts and corosync answers, unless that was
    // down before.
    if (isStart && !wasDown) this.#story.events.report(change);
    else this.#story.events.add(change);
  });
  readonly #configuration = new ConfigurationReader();
  readonly #peers = new PeerExchange();
  readonly #goodbyes: CleanShutdownDetector;
  readonly #membership: MembershipTracker;
  readonly #links = new LinkReader((change) => this.#story.events.add(change));
  readonly #totem = new TotemReader((pause) =>
    this.#story.events.add({ kind: 'pause', ...pause }),
  );
  readonly #groups = new CpgGroupReader();
  readonly #twins = new DuplicateNodeDetector();
  #age = 0;
  /** The quorum device votes for this node. */
  #deviceVotes: boolean | undefined;
  readonly reservations: RebootLock;
  #askedAt = Number.NEGATIVE_INFINITY;
  #localId: number | undefined;
  /** When the members were last known. */
  #completeAt = performance.now();

  /**
   * Corosync answers this even while it agrees on a new membership. No answer means
   * that it is frozen or gone.
   */
  readonly #probe = withDeadline(PROBE_DEADLINE, () => this.#getAnswer());
  /**
   * While corosync agrees on a new membership, it only answers votequorum, and uses a
   * whole CPU as long as another request waits. A message does not wait, but fails.
   */
  readonly #probeSync = withDeadline(PROBE_DEADLINE, async () => {
    if (this.#options.join)
      await this.#cpg.use((cpg) => this.#peers.repeat(cpg, () => this.#cpg.connected));
    else await this.#quorum.use((quorum) => quorum.getquorate());
  });
  readonly #readConfiguration = withDeadline(DEADLINE, async () => {
    if (this.#localId === undefined)
      this.#localId = await this.#cpg.use((cpg) => cpg.localGet());
    // Connects, and notices changes that arrive while we read.
    await this.#cmap.use(async () => {});
    await this.#configuration.read(this.#cmap, () => ({
      members: this.#membership.members ?? [],
      seen: [...this.#membership.moves.keys()],
    }));
  });
  /** Once a minute, and after a reload. */
  readonly #readUnread = memoizeLast(
    async (settings: CmapSettings, _minute: number) => {
      const { corosync } = this.#options;
      const file = await corosync.readFile();
      const unread = file ? findConfigDrift(file, settings) : [];
      return [...unread, ...(await corosync.unreadFiles())];
    },
  );
  /** If one of them is late, only that one is missing. */
  readonly #parts = [
    async () => {
      const others =
        this.#configuration.value?.nodes.filter(({ id }) => id !== this.#localId) ?? [];
      const found = await this.#statistics.use(async (map) => {
        const statistics = new StatsMap(map, this.#announced);
        const links = await this.#links.read(statistics, others);
        return { links, ...(await this.#totem.read(statistics)) };
      });
      return this.#statistics.connected ? found : this.#cmap.use(readCorosync2Totem);
    },
    // Joins the group, if this exporter is not there yet.
    async () =>
      this.#options.join ? this.#questions.use(async () => undefined) : undefined,
    async () => ({
      groups: await this.#cpg.use((cpg) => this.#groups.read(cpg, this.#localId)),
    }),
    async () => {
      const { value, settings } = this.#configuration;
      if (!value || !settings) return undefined;
      const { corosync } = this.#options;
      const canWrite = await corosync.canWrite(value.stateDir);
      const minute = Math.floor(performance.now() / 60_000);
      return { canWrite, unread: await this.#readUnread(settings, minute) };
    },
    async () => {
      const { stats } = this.#options;
      if (!stats) return undefined;
      return {
        stats: await this.#statistics.use((map) => readSelectedStats(map, stats)),
      };
    },
  ].map((read) => withDeadline<Partial<CorosyncState> | undefined>(DEADLINE, read));
  /** `objectionTo` says why this node cannot do without another one; empty if it can. */
  constructor(
    options: ReaderOptions,
    story: EventHistory,
    objectionTo: (id: number) => Promise<string>,
  ) {
    this.#options = options;
    this.#story = story;
    story.nodeOf = this.#configuration.nodeOf;
    this.#goodbyes = new CleanShutdownDetector(this.#cmap, story);
    this.#membership = new MembershipTracker(this.#goodbyes, story.events.report);
    this.reservations = new RebootLock({
      send: async (text) =>
        (await this.#questions.use(async (cpg) => {
          await cpg.mcastJoined(Buffer.from(text));
          return true;
        })) === true,
      receive: () => this.#questions.drain(),
      nodeOf: story.nodeOf,
      viewOf: (id) => this.views[id],
      objectionTo,
    });
  }

  async read(): Promise<CorosyncState> {
    const until = performance.now() + READ_LIMIT;
    const first = await this.#ask();
    // Corosync agrees on a new membership, and answers nothing but votequorum.
    const isHeld =
      first !== undefined &&
      (this.#membership.syncing || (await this.#probeSync(until)) === TIMED_OUT);
    const details = first && !isHeld ? await this.#readDetails(until) : {};
    // Corosync can have stopped meanwhile, or have begun a change.
    const answer = this.#health.problem ? undefined : first;
    const syncing = answer !== undefined && (isHeld || this.#membership.syncing);
    // Corosync uses a whole CPU while a request waits for the end of a membership
    // change. Not on the connection to cpg: a call there might never return.
    if (syncing)
      for (const each of [this.#cmap, this.#statistics]) each.abortIfStalled();
    else this.#story.notice();
    return this.#stateWith(answer, syncing, details);
  }

  #stateWith(
    answer: Answer | undefined,
    syncing: boolean,
    details: Partial<CorosyncState>,
  ): CorosyncState {
    const up = answer !== undefined;
    const isComplete = up && !syncing;
    const configuration = this.#configuration.value;
    if (isComplete) {
      this.#completeAt = performance.now();
      this.#twins.notice(
        this.views,
        getFailureDetectionSeconds({ configuration }) ?? 60,
      );
    }
    const isConfirmed = this.#cmap.connected && this.#configuration.isCurrent;
    // Corosync can refuse some of the connections.
    const refusal = this.#channels
      .map(({ failure }) => problemOf[failure])
      .find(Boolean);
    return {
      time: Date.now(),
      simulated: this.#options.simulated ?? false,
      up,
      syncing,
      downFor: this.#health.downFor,
      problem: this.#health.problem ?? refusal,
      ...this.#channelsState,
      localId: this.#localId,
      configuration,
      configurationConfirmed: isComplete && isConfirmed,
      votes: answer?.votes,
      votesOfOthers: answer?.votesOfOthers,
      ...this.#membership.stateWith(answer?.quorate, isComplete),
      moves: this.#moves,
      ...(isComplete && details),
      pauses: this.#totem.pauses,
      peers: this.#options.join ? { ...this.#peers.state } : undefined,
      views: up ? this.views : {},
      twins: this.#twins.found,
      ...this.reservations.state,
      since: this.#story.store.since,
      changes: this.#story.list,
    };
  }

  /**
   * Tells the other exporters what this node sees, and `more` that Corosync does not
   * know.
   */
  share(state: CorosyncState, more: Partial<PeerReport>): void {
    const view = {
      quorate: this.#membership.quorate ?? false,
      down: listDownLinks(state),
      ...more,
      age: this.#age,
      hash: this.#configuration.value?.hash,
      canWrite: state.canWrite,
      unread: state.unread,
    };
    if (this.#localId !== undefined) this.#peers.keep(this.#localId, view);
    if (this.#options.join) void this.#cpg.use((cpg) => this.#peers.share(cpg, view));
  }

  /** What all exporters see, this one included. */
  get views(): Record<number, PeerReport> {
    return this.#peers.viewsAt(this.#completeAt);
  }

  /**
   * Handles what corosync reports as it happens, notices outages between reads, and
   * reconnects. Calls `read` when it is time to. Never returns.
   */
  async watch(read: () => Promise<unknown>): Promise<never> {
    const { corosync, interval = 1_000 } = this.#options;
    // Messages of other exporters can wait for the next check.
    const watched = [this.#quorum, this.#cmap, this.#statistics, this.#questions];
    let until = 0;
    // While corosync is frozen, there might be no thread left that could wait for it.
    const isReadable = withDeadline(Number.POSITIVE_INFINITY, () => {
      const descriptors = watched
        .map(({ descriptor }) => descriptor)
        .filter((fd) => fd !== undefined);
      return corosync.readable(descriptors, until - performance.now());
    });
    for (;;) {
      if (this.#isBehind || performance.now() >= this.#dueAt) await read();
      until = Math.max(this.#dueAt, performance.now() + interval);
      if ((await isReadable(until)) === true) {
        this.#drain();
        await sleep(interval);
      }
    }
  }

  get #channelsState(): ConnectionsState {
    const connected = this.#channels.filter((channel) => channel.connected);
    const states = this.#channels.map(({ name, state }) => [name, state]);
    return {
      connected: connected.map(({ name }) => name),
      services: Object.fromEntries(states) as ConnectionsState['services'],
    };
  }

  get #moves(): MembershipState['moves'] {
    const { moves } = this.#membership;
    const listed = this.#configuration.value?.nodes.map(({ id }) => id) ?? [];
    return [...new Set([...moves.keys(), ...listed])].map((id) => ({
      node: this.#story.nodeOf(id),
      ...(moves.get(id) ?? { joins: 0, leaves: 0 }),
      ...this.#story.lossesOf(id),
      ...(!this.#options.join && { losses: undefined }),
    }));
  }

  /** When to read again if nothing happens. */
  get #dueAt(): number {
    return Math.min(this.#askedAt + CHECK_INTERVAL, this.#quorum.retryAt);
  }

  /** Corosync has announced a change that was not read yet. */
  get #isBehind(): boolean {
    return (
      (this.#cmap.connected && !this.#configuration.isCurrent) ||
      (this.#statistics.connected && this.#links.changed)
    );
  }

  /**
   * Checks that corosync answers, then handles the queued events. In this order the
   * events are as fresh as the answer.
   */
  async #ask(): Promise<Answer | undefined> {
    this.#askedAt = performance.now();
    const answer = await this.#probe();
    if (answer === TIMED_OUT) this.#health.notice('frozen');
    else
      this.#health.notice(
        answer ? undefined : (problemOf[this.#quorum.failure] ?? 'stopped'),
      );
    this.#drain();
    return answer === TIMED_OUT ? undefined : answer;
  }

  #drain(): void {
    const wasConnected = this.#quorum.connected;
    for (const channel of [...this.#channels, this.#questions]) channel.drain();
    // It might be back before anybody asks.
    if (wasConnected && !this.#quorum.connected) this.#health.notice('stopped');
  }

  async #getAnswer(): Promise<Answer | undefined> {
    if (!this.#quorum.connected) await this.#quorum.use(async () => {});
    if (!this.#quorum.connected) return undefined;
    // Not on the connection to quorum, where a request can wait for the end of a
    // membership change.
    const { hasProvider } = this.#membership;
    const answer = hasProvider
      ? await this.#votequorum.use((votequorum) => this.#getVotes(votequorum))
      : undefined;
    if (answer) return answer;
    const quorate = await this.#quorum.use((quorum) => quorum.getquorate());
    return quorate === undefined ? undefined : { quorate };
  }

  async #getVotes(votequorum: VotequorumConnection): Promise<Answer> {
    const votes = await votequorum.getinfo(0);
    this.#localId = votes.nodeid;
    const isVoting = hasFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE);
    if (this.#deviceVotes === !isVoting)
      this.#story.events.add({ time: Date.now(), kind: 'device', votes: isVoting });
    this.#deviceVotes = isVoting;
    const other = this.#membership.members?.find((id) => id !== votes.nodeid) ?? 0;
    // A quorum device can vote for some nodes only. The other node can have left a
    // moment ago.
    const others = this.#configuration.value?.qdevice
      ? await votequorum.getinfo(other).catch(() => votes)
      : votes;
    return {
      votes,
      votesOfOthers: others.totalVotes,
      quorate: hasFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_QUORATE),
    };
  }

  async #readDetails(until: number): Promise<Partial<CorosyncState>> {
    const isKnown = this.#configuration.isCurrent && this.#cmap.connected;
    if (!isKnown || this.#localId === undefined) await this.#readConfiguration(until);
    const parts = await Promise.all(this.#parts.map((read) => read(until)));
    return Object.assign({}, ...parts);
  }
}

/** What a failed attempt to connect means, by its result code. Others do not tell. */
const problemOf: Readonly<Record<number, CorosyncOutage>> = {
  [CsError.CS_ERR_ACCESS]: 'refused',
  [CsError.CS_ERR_NOT_EXIST]: 'isolated',
  [CsError.CS_ERR_NO_SPACE]: 'full',
  [CsError.CS_ERR_NO_MEMORY]: 'full',
};
