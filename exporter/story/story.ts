import { remember } from '../remember.ts';
import type { Node } from '../report.ts';
import {
  type Change,
  deedOf,
  type End,
  isEnd,
  isLoss,
  type Loss,
  nameOf,
} from './change.ts';
import { boot } from './clock.ts';
import { compose, newestFirst } from './compose.ts';
import { type Account, canBeTold, Events } from './events.ts';
import { type History, historyOf } from './history.ts';
import { Memory } from './memory.ts';
import { DELAY } from './rings.ts';
import type { Stay } from './stay.ts';
import { type Arrival, Stays } from './stays.ts';

/** So many stays are kept. */
const KEPT = 1_000;
/** An exporter tells the others so many of the last things that they might not know. */
const NEWS = 40;
/** An older loss is not counted by an exporter that has just heard of it. */
const RECENT = 3_600_000;

/** What happened to the cluster, as this exporter saw it and as others tell it. */
export class Story {
  readonly memory: Memory;
  readonly events: Events;
  readonly stays: Stays;
  /** Gives a node its name. */
  nodeOf = (id: number): Node => ({ id, name: `${id}` });
  /** Id of this node. */
  #self: number | undefined;
  /** Before Corosync has said which node this is. */
  readonly #arrivals: Arrival[] = [];
  /** What the log has said, also before the exporter started. */
  readonly #logged: Set<string>;
  /** Losses that this exporter has counted, or the one before it. */
  readonly #counted: Set<string>;
  /** How often each node vanished since the exporter started, by its id. */
  readonly #losses = new Map<number, number>();
  /** After a crash, others can know better how this node ended, and are heard first. */
  #isAloneUntil = performance.now() + DELAY;
  readonly #historyOf = remember((_version: string) =>
    historyOf([...this.memory.stays.values()], this.nodeOf),
  );
  readonly #listOf = remember((history: History, _version: number) => {
    const { changes, current } = this.memory;
    return compose(history, changes.values(), current && this.nodeOf(current.by));
  });

  constructor(report: (change: Change) => void = () => {}, memory = new Memory()) {
    this.memory = memory;
    this.events = new Events(memory, report);
    this.stays = new Stays(memory);
    const { ends, joins } = this.#history;
    this.#logged = new Set([...ends, ...joins].map(lineOf));
    this.#counted = new Set(ends.filter(isLoss).map(nameOf));
  }

  /** The last changes, newest first. */
  get list(): readonly Change[] {
    return this.#listOf(this.#history, this.memory.versions.changes);
  }

  get #history(): History {
    const { versions, current } = this.memory;
    // Names can be read later than the members.
    const names = current?.members.map((id) => this.nodeOf(id).name);
    return this.#historyOf(`${versions.stays} ${names}`);
  }

  /** Corosync says which node this is. */
  identify(id: number): void {
    this.#self = id;
    this.memory.identify(id);
    for (const arrival of this.#arrivals.splice(0)) this.enter(arrival);
  }

  /** This node is in a new membership. */
  enter(arrival: Arrival): void {
    if (this.#self === undefined) return void this.#arrivals.push(arrival);
    this.memory.correct();
    const last = Math.floor(Math.max(0, ...this.memory.own.map(({ ring }) => ring)));
    // Corosync on all nodes has lost its folder, and counts from the beginning.
    if (arrival.quorate && arrival.members.length > 1 && arrival.ring < last) {
      this.stays.enter(this.#self, { ...arrival, ring: last + 1 });
      const until = performance.now() + DELAY;
      this.#forget(() => performance.now() < until);
    }
    this.stays.enter(this.#self, arrival);
    const rings = Array.from(this.memory.stays.values(), ({ ring }) => ring);
    const oldest = rings.sort((a, b) => a - b)[KEPT / 4] ?? 0;
    if (rings.length > KEPT) this.#forget(({ ring }) => ring < oldest);
  }

  /** How nodes went stays in the story, when the stays that tell it are forgotten. */
  #forget(isForgotten: (stay: Stay) => boolean): void {
    const { memory } = this;
    const before = this.#history.ends;
    this.stays.isForgotten = isForgotten;
    for (const [key, stay] of memory.stays)
      if (isForgotten(stay)) memory.stays.delete(key);
    memory.renew();
    const still = new Set(this.#history.ends.map(nameOf));
    for (const end of before) if (!still.has(nameOf(end))) memory.note(end);
  }

  /** Hears what the other exporters tell, and returns what they might not know. */
  talk(accounts: Readonly<Record<number, Account>>, time: number): Account {
    let isOldThere = false;
    for (const [id, account] of Object.entries(accounts)) {
      if (Number(id) === this.#self) continue;
      this.#isAloneUntil = 0;
      isOldThere ||= !account.stays;
      this.stays.hear(account.stays ?? []);
      this.events.hear(this.nodeOf(Number(id)), account, time);
    }
    this.notice();
    const { ends, quorums } = this.#history;
    // Older versions do not understand stays.
    const forOld = isOldThere ? [...ends.map(withOldName), ...quorums] : [];
    const news = newestFirst([...this.memory.changes.values(), ...forOld])
      .filter((each) => canBeTold(each) && !each.from)
      .slice(0, NEWS);
    return { news: news[0] && news.reverse(), stays: this.stays.told, boot };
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
      if (change.time <= this.memory.since || this.#logged.has(lineOf(change)))
        continue;
      this.#logged.add(lineOf(change));
      this.events.report(change);
    }
  }

  #count(loss: Loss): void {
    // While a clock is wrong, a new loss can seem to be old.
    if (this.#counted.has(nameOf(loss)) || ageOf(loss) > RECENT) return;
    this.#counted.add(nameOf(loss));
    this.#losses.set(loss.node.id, (this.#losses.get(loss.node.id) ?? 0) + 1);
  }

  /** How often a node has vanished, when it last did, and how long that is known. */
  lossesOf(id: number) {
    const last = this.list.find(
      (change): change is Loss => this.#isLoss(change) && change.node.id === id,
    );
    return {
      losses: this.#losses.get(id) ?? 0,
      ...(last && { lastLoss: last.time, lossAge: Math.max(0, ageOf(last)) / 1000 }),
    };
  }

  /** A node that was cut off hears that it had vanished, but has not lost itself. */
  #isLoss(change: Change): change is Loss {
    return isLoss(change) && (change.died === true || change.node.id !== this.#self);
  }
}

const ageOf = ({ time, noticed = time }: Loss): number => Date.now() - noticed;

/** The same line of the log, whatever the nodes are called and the clocks say. */
const lineOf = (change: Change): string =>
  `${nameOf(change)} ${isEnd(change) && deedOf(change)}`;

/** Older versions expect this name of a death. */
const withOldName = (end: End): End =>
  isLoss(end) && end.died ? { ...end, id: `loss ${end.node.boot}` } : end;
