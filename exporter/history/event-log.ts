import {
  type ClusterEvent,
  getEventId,
  isNodeDeparture,
  isNodeFailure,
} from '../model/event.ts';
import type { Node } from '../model/node.ts';
import type { ResourceManagerEvent } from '../model/service.ts';
import { bootId } from './clock.ts';
import { CLOCK_SKEW_TOLERANCE_MS } from './clock-offset.ts';
import { isLegacyPeerReportingOwnFailure } from './legacy-departures.ts';
import type { ParsedPeerHistory } from './legacy-sync-format.ts';
import type { HistoryStore } from './store.ts';

/**
 * How far the send time of a peer's message must lag behind the local clock for the peer's
 * clock to be considered slow. The message itself can be 45 seconds old.
 */
const SLOW_CLOCK_LAG_MS = 2 * CLOCK_SKEW_TOLERANCE_MS;

/**
 * Records the events that are observed directly instead of being derived from membership
 * records, such as link failures and resource operations. Each is stored once, in local time.
 */
export class ObservedEventRecorder {
  readonly #store: HistoryStore;
  readonly #onEvent: (event: ClusterEvent) => void;
  /** When a resource manager last reported events. */
  #lastServiceReportAt = 0;
  /** IDs of the nodes whose clocks are behind the local one. */
  readonly #nodesWithSlowClock = new Set<number>();
  /**
   * The event arrays that have been imported already. A source without changes passes the
   * same array again, which is then skipped.
   */
  readonly #importedLists = new WeakSet<object>();

  constructor(store: HistoryStore, onEvent: (event: ClusterEvent) => void) {
    this.#store = store;
    this.#onEvent = onEvent;
  }

  /** Records an event that was observed on this node. */
  record(event: ClusterEvent): void {
    this.#store.applyClockCorrection();
    const stored = { id: `${getEventId(event)} ${bootId}`, ...event, clock: bootId };
    if (!this.#store.markSeen(stored)) return;
    this.#onEvent(event);
    this.#store.putEvent(stored);
  }

  /**
   * Records the new events in a resource manager's list. They must be copied, because
   * Pacemaker forgets a failure after a cleanup, or when it has fenced the node.
   *
   * Their timestamps come from the clocks of other nodes. A new event has happened since the
   * previous report, so it is dated now if its timestamp is implausible.
   */
  recordServiceEvents(events: readonly ResourceManagerEvent[]): void {
    if (events.length === 0) return;
    const earliest = this.#lastServiceReportAt - CLOCK_SKEW_TOLERANCE_MS;
    const now = Date.now();
    this.#lastServiceReportAt = now;
    this.#import(events, (event) => {
      const isPlausible =
        event.time < now + CLOCK_SKEW_TOLERANCE_MS &&
        (event.time > earliest || this.#nodesWithSlowClock.size === 0);
      const time = isPlausible ? event.time : now;
      const matchesLocalClock = time === now || (earliest > 0 && time > earliest);
      return matchesLocalClock
        ? { ...event, id: getEventId(event), time, clock: bootId }
        : event;
    });
  }

  /** Records the new events in a peer's message. `now` is the time on the local clock. */
  merge({ id, name }: Node, message: ParsedPeerHistory, now: number): void {
    const lagMs = now - (message.sentAt ?? now);
    if (lagMs > SLOW_CLOCK_LAG_MS) this.#nodesWithSlowClock.add(id);
    else this.#nodesWithSlowClock.delete(id);
    const correctionMs = Math.abs(lagMs) > CLOCK_SKEW_TOLERANCE_MS ? lagMs : 0;
    this.#import(message.events, (event) => {
      const isAccepted = isNodeFailure(event)
        ? isLegacyPeerReportingOwnFailure(event, id, message)
        : isEventSentToPeers(event);
      if (!isAccepted) return undefined;
      // Pacemaker reports the same resource events on every node, so they have no observer.
      const isClusterWide = 'resource' in event;
      if (isClusterWide && !event.clock) return event;
      const attributed = isClusterWide
        ? event
        : { ...event, from: { id, name, time: event.time } };
      const identified = { ...attributed, id: getEventId(attributed) };
      // The peer's present clock error says nothing about an earlier boot.
      const isFromEarlierBoot =
        message.bootId && event.clock && event.clock !== message.bootId;
      return isFromEarlierBoot
        ? identified
        : { ...identified, time: event.time + correctionMs, clock: bootId };
    });
  }

  /**
   * Stores the events from `list` that are not yet in the history. `convert` turns each item
   * into an event with a local timestamp, or returns undefined to skip it.
   */
  #import<Source>(
    list: readonly Source[],
    convert: (source: Source) => ClusterEvent | undefined,
  ): void {
    if (this.#importedLists.has(list)) return;
    this.#importedLists.add(list);
    const events = list.flatMap((source) => convert(source) ?? []);
    for (const event of events.sort((a, b) => a.time - b.time)) {
      if (!this.#store.markSeen(event)) continue;
      // Departures are logged when they are derived.
      if (event.time > this.#store.since && !isNodeDeparture(event))
        this.#onEvent(event);
      this.#store.putEvent(event);
    }
  }
}

/** Whether exporters send this kind of event to each other. */
export function isEventSentToPeers(event: ClusterEvent): boolean {
  switch (event.kind) {
    case 'quorum':
      return !event.quorate;
    case 'down':
      return event.problem === 'frozen';
    case 'pause':
    case 'loss':
    case 'links':
      return true;
    default:
      return 'resource' in event;
  }
}
