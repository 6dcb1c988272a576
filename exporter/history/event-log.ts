import {
  type ClusterEvent,
  getEventId,
  isNodeDeparture,
  isNodeFailure,
} from '../model/event.ts';
import type { Node } from '../model/node.ts';
import type { ServiceEvent } from '../model/service.ts';
import { bootId } from './clock.ts';
import type { MembershipRecord } from './membership-record.ts';
import { DELAY } from './rings.ts';
import type { HistoryStore } from './store.ts';

/** What one exporter tells the others of the story. */
export interface HistorySync {
  /** What only that node can know, such as that it had no CPU time. */
  readonly news?: readonly ClusterEvent[] | undefined;
  /** Where nodes were, and when; undefined before version 0.6.0. */
  readonly stays?: readonly MembershipRecord[] | undefined;
  /** The time on its clock. */
  readonly clock?: number | undefined;
  /** The name of the boot in which it runs. */
  readonly boot?: string | undefined;
}

/** What does not follow from the stays: it is written down once, by this clock. */
export class EventLog {
  readonly #memory: HistoryStore;
  /** Writes into the log. */
  readonly report: (change: ClusterEvent) => void;
  /** When Pacemaker was last heard. */
  #listenedAt = 0;
  /** Ids of the nodes whose clocks are behind this one. */
  readonly #behind = new Set<number>();
  /** Lists that were heard already. */
  readonly #heard = new WeakSet<object>();

  constructor(memory: HistoryStore, report: (change: ClusterEvent) => void) {
    this.#memory = memory;
    this.report = report;
  }

  /** Something has happened here. */
  add(change: ClusterEvent): void {
    this.#memory.correct();
    const named = { id: `${getEventId(change)} ${bootId}`, ...change, clock: bootId };
    if (this.#memory.knows(named)) return;
    this.report(change);
    this.#memory.note(named);
  }

  /**
   * Adds what Pacemaker knows and we do not. It forgets a failure when somebody cleans
   * up, or when it has fenced the node. The clock of another node has dated it. If that
   * can be wrong, what is new has happened since the last call.
   */
  remember(events: readonly ServiceEvent[]): void {
    if (events.length === 0) return;
    const [since, now] = [this.#listenedAt - DELAY, Date.now()];
    this.#listenedAt = now;
    this.#learn(events, (event) => {
      const isRight =
        event.time < now + DELAY && (event.time > since || this.#behind.size === 0);
      const time = isRight ? event.time : now;
      const isDatedHere = time === now || (since > 0 && time > since);
      return isDatedHere
        ? { ...event, id: getEventId(event), time, clock: bootId }
        : event;
    });
  }

  /** Adds what another exporter tells. `time` is that on this clock. */
  hear({ id, name }: Node, account: HistorySync, time: number): void {
    const { news = [], stays, clock = time, boot: life } = account;
    const offset = time - clock;
    // Its message can be 45 seconds old.
    if (offset > 2 * DELAY) this.#behind.add(id);
    else this.#behind.delete(id);
    const ahead = Math.abs(offset) > DELAY ? offset : 0;
    this.#learn(news, (change) => {
      // How nodes went follows from the stays. Only an older exporter has to tell its own.
      if (isNodeFailure(change) ? stays || change.node.id !== id : !canBeTold(change))
        return [];
      // Pacemaker tells everybody the same.
      const isShared = 'resource' in change;
      if (isShared && !change.clock) return change;
      const told = isShared
        ? change
        : { ...change, from: { id, name, time: change.time } };
      // The clock of an earlier boot had its own error.
      const isEarlier = life && change.clock && change.clock !== life;
      const date = !isEarlier && { time: change.time + ahead, clock: bootId };
      return { ...told, id: getEventId(told), ...date };
    });
  }

  /** Adds what is new. */
  #learn<T>(list: readonly T[], date: (each: T) => ClusterEvent | []): void {
    if (this.#heard.has(list)) return;
    this.#heard.add(list);
    for (const change of list.flatMap(date).sort((a, b) => a.time - b.time)) {
      if (this.#memory.knows(change)) continue;
      if (change.time > this.#memory.since && !isNodeDeparture(change))
        this.report(change);
      this.#memory.note(change);
    }
  }
}

/** Whether it is news for other exporters. */
export function canBeTold(change: ClusterEvent): boolean {
  if (change.kind === 'quorum') return !change.quorate;
  if (change.kind === 'down') return change.problem === 'frozen';
  return 'resource' in change || /^(pause|loss|links)$/.test(change.kind);
}
