import {
  type ClusterEvent,
  getDepartureKind,
  getEventId,
  isNodeDeparture,
  isNodeFailure,
  type NodeDeparture,
  type NodeFailure,
} from '../model/event.ts';
import type { Node } from '../model/node.ts';
import type { ServiceEvent } from '../model/service.ts';
import { memoizeLast } from '../util/memoize.ts';
import { bootId } from './clock.ts';
import { type History, historyOf } from './derive-events.ts';
import { canBeTold, EventLog, type HistorySync } from './event-log.ts';
import { MembershipLog, type RingEntry } from './membership-log.ts';
import type { MembershipRecord } from './membership-record.ts';
import { DELAY } from './rings.ts';
import { HistoryStore } from './store.ts';
import { compose, newestFirst } from './timeline.ts';

/** So many stays are kept. */
const KEPT = 1_000;
/** An exporter tells the others so many of the last things that they might not know. */
const NEWS = 40;
/** An older loss is not counted by an exporter that has just heard of it. */
const RECENT = 3_600_000;

/** Options of an `EventHistory`. */
export interface EventHistoryOptions {
  /** Called once for each new event, normally to log it. */
  readonly onEvent?: ((event: ClusterEvent) => void) | undefined;
  /** Holds the records. By default, they are kept in memory only. */
  readonly store?: HistoryStore | undefined;
  /** Looks up the name of a node. By default, a node is named after its ID. */
  readonly resolveNode?: ((id: number) => Node) | undefined;
}

/** What happened to the cluster, as this exporter saw it and as others tell it. */
export class EventHistory {
  readonly store: HistoryStore;
  readonly events: EventLog;
  readonly membershipLog: MembershipLog;
  /** Gives a node its name. */
  nodeOf: (id: number) => Node;
  /** Id of this node. */
  #self: number | undefined;
  /** Before Corosync has said which node this is. */
  readonly #arrivals: RingEntry[] = [];
  /** What the log has said, also before the exporter started. */
  readonly #logged: Set<string>;
  /** Losses that this exporter has counted, or the one before it. */
  readonly #counted: Set<string>;
  /** How often each node vanished since the exporter started, by its id. */
  readonly #losses = new Map<number, number>();
  /** After a crash, others can know better how this node ended, and are heard first. */
  #isAloneUntil = performance.now() + DELAY;
  readonly #historyOf = memoizeLast((_version: string) =>
    historyOf([...this.store.stays.values()], this.nodeOf),
  );
  readonly #listOf = memoizeLast((history: History, _version: number) => {
    const { changes, current } = this.store;
    return compose(history, changes.values(), current && this.nodeOf(current.by));
  });

  constructor({
    onEvent: report = () => {},
    store: memory = new HistoryStore(),
    resolveNode = (id) => ({ id, name: `${id}` }),
  }: EventHistoryOptions = {}) {
    this.nodeOf = resolveNode;
    this.store = memory;
    this.events = new EventLog(memory, report);
    this.membershipLog = new MembershipLog(memory);
    const { ends, joins } = this.#history;
    this.#logged = new Set([...ends, ...joins].map(lineOf));
    this.#counted = new Set(ends.filter(isNodeFailure).map(getEventId));
  }

  /** The last changes, newest first. */
  get list(): readonly ClusterEvent[] {
    return this.#listOf(this.#history, this.store.versions.changes);
  }

  /** When the history began, in milliseconds since the epoch. */
  get since(): number {
    return this.store.since;
  }

  /** The last membership that was recorded for this node in this boot. */
  get currentMembership():
    | {
        readonly members: readonly number[];
        readonly shutdownCount: number | undefined;
      }
    | undefined {
    const { current } = this.store;
    return current && { members: current.members, shutdownCount: current.stops };
  }

  getNodeServices(id: number): readonly string[] | undefined {
    return this.membershipLog.places.get(id);
  }

  setNodeServices(id: number, services: readonly string[]): void {
    this.membershipLog.places.set(id, services);
  }

  notePeerJoined(): void {
    this.membershipLog.greetedAt = performance.now();
  }

  record(event: ClusterEvent): void {
    this.events.add(event);
  }

  report(event: ClusterEvent): void {
    this.events.report(event);
  }

  recordServiceEvents(events: readonly ServiceEvent[]): void {
    this.events.remember(events);
  }

  recordHeartbeat(): void {
    this.membershipLog.sign();
  }

  applyClockCorrection(): void {
    this.store.correct();
  }

  get #history(): History {
    const { versions, current } = this.store;
    // Names can be read later than the members.
    const names = current?.members.map((id) => this.nodeOf(id).name);
    return this.#historyOf(`${versions.stays} ${names}`);
  }

  /** Corosync says which node this is. */
  identify(id: number): void {
    this.#self = id;
    this.store.identify(id);
    for (const arrival of this.#arrivals.splice(0)) this.enter(arrival);
  }

  /** This node is in a new membership. */
  enter(arrival: RingEntry): void {
    if (this.#self === undefined) return void this.#arrivals.push(arrival);
    this.store.correct();
    const last = Math.floor(Math.max(0, ...this.store.own.map(({ ring }) => ring)));
    // Corosync on all nodes has lost its folder, and counts from the beginning.
    if (arrival.quorate && arrival.members.length > 1 && arrival.ring < last) {
      this.membershipLog.enter(this.#self, { ...arrival, ring: last + 1 });
      const until = performance.now() + DELAY;
      this.#forget(() => performance.now() < until);
    }
    this.membershipLog.enter(this.#self, arrival);
    const rings = Array.from(this.store.stays.values(), ({ ring }) => ring);
    const oldest = rings.sort((a, b) => a - b)[KEPT / 4] ?? 0;
    if (rings.length > KEPT) this.#forget(({ ring }) => ring < oldest);
  }

  /** How nodes went stays in the story, when the stays that tell it are forgotten. */
  #forget(isForgotten: (stay: MembershipRecord) => boolean): void {
    const { store: memory } = this;
    const before = this.#history.ends;
    this.membershipLog.isForgotten = isForgotten;
    for (const [key, stay] of memory.stays)
      if (isForgotten(stay)) memory.stays.delete(key);
    memory.renew();
    const still = new Set(this.#history.ends.map(getEventId));
    for (const end of before) if (!still.has(getEventId(end))) memory.note(end);
  }

  /** Hears what the other exporters tell, and returns what they might not know. */
  exchange(accounts: Readonly<Record<number, HistorySync>>, time: number): HistorySync {
    let isOldThere = false;
    for (const [id, account] of Object.entries(accounts)) {
      if (Number(id) === this.#self) continue;
      this.#isAloneUntil = 0;
      isOldThere ||= !account.stays;
      this.membershipLog.hear(account.stays ?? []);
      this.events.hear(this.nodeOf(Number(id)), account, time);
    }
    this.notice();
    const { ends, quorums } = this.#history;
    // Older versions do not understand stays.
    const forOld = isOldThere ? [...ends.map(withOldName), ...quorums] : [];
    const news = newestFirst([...this.store.changes.values(), ...forOld])
      .filter((each) => canBeTold(each) && !each.from)
      .slice(0, NEWS);
    return {
      news: news[0] && news.reverse(),
      stays: this.membershipLog.told,
      boot: bootId,
    };
  }

  /** Logs and counts which nodes have come and gone. Their names have been read. */
  notice(): void {
    const isAlone = performance.now() < this.#isAloneUntil;
    const { ends, joins } = this.#history;
    for (const change of [...ends, ...joins]) {
      if (this.#isLoss(change)) {
        if (isAlone && change.node.id === this.#self) continue;
        this.#count(change);
      }
      if (change.time <= this.store.since || this.#logged.has(lineOf(change))) continue;
      this.#logged.add(lineOf(change));
      this.events.report(change);
    }
  }

  #count(loss: NodeFailure): void {
    // While a clock is wrong, a new loss can seem to be old.
    if (this.#counted.has(getEventId(loss)) || ageOf(loss) > RECENT) return;
    this.#counted.add(getEventId(loss));
    this.#losses.set(loss.node.id, (this.#losses.get(loss.node.id) ?? 0) + 1);
  }

  /** How often a node has vanished, when it last did, and how long that is known. */
  lossesOf(id: number) {
    const last = this.list.find(
      (change): change is NodeFailure => this.#isLoss(change) && change.node.id === id,
    );
    return {
      losses: this.#losses.get(id) ?? 0,
      ...(last && { lastLoss: last.time, lossAge: Math.max(0, ageOf(last)) / 1000 }),
    };
  }

  /** A node that was cut off hears that it had vanished, but has not lost itself. */
  #isLoss(change: ClusterEvent): change is NodeFailure {
    return (
      isNodeFailure(change) && (change.died === true || change.node.id !== this.#self)
    );
  }
}

const ageOf = ({ time, noticed = time }: NodeFailure): number => Date.now() - noticed;

/** The same line of the log, whatever the nodes are called and the clocks say. */
const lineOf = (change: ClusterEvent): string =>
  `${getEventId(change)} ${isNodeDeparture(change) && getDepartureKind(change)}`;

/** Older versions expect this name of a death. */
const withOldName = (end: NodeDeparture): NodeDeparture =>
  isNodeFailure(end) && end.died ? { ...end, id: `loss ${end.node.boot}` } : end;
