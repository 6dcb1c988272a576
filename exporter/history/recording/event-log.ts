import { getEventId, getFailureIds } from '../../formats/event-id.ts';
import {
  type AlertPeriodEvent,
  type ClusterEvent,
  isNodeDeparture,
  type RingTime,
} from '../../model/event.ts';
import { addFencingEvidence, getFencingEvidence } from '../../model/fencing-reason.ts';
import { getRingId } from '../../model/membership-record.ts';
import type { Node } from '../../model/node.ts';
import type { ResourceManagerEvent } from '../../model/service.ts';
import type { ReceivedPeerHistory } from '../../model/shared-history.ts';
import { bootId } from '../clocks/clock.ts';
import { CLOCK_SKEW_TOLERANCE_MS } from '../clocks/clock-offset.ts';
import { PeerClockOffsetEstimator } from '../clocks/peer-clocks.ts';
import type { HistoryStore } from '../storing/store.ts';

/** How far a peer's clock must be behind the local one to be considered slow. */
const SLOW_CLOCK_LAG_MS = 2 * CLOCK_SKEW_TOLERANCE_MS;
/** A peer's event that arrives later than this is stored, but not logged. */
const MAX_AGE_OF_LOGGED_PEER_EVENT_MS = 60_000;

/**
 * Records the events that are observed directly instead of being derived from membership
 * records, such as link failures and resource operations. Each is stored once, in local time.
 */
export class ObservedEventRecorder {
  /** How far the clocks of the peers are ahead of the local one. */
  readonly peerClocks = new PeerClockOffsetEstimator();
  readonly #store: HistoryStore;
  readonly #onEvent: (event: ClusterEvent) => void;
  /** When a resource manager last reported events. */
  #lastServiceReportAt = 0;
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
   * previous report, so it is dated now if its timestamp is implausible. `clockNodeName` is the
   * node whose clock dated all events, if it is not the node on which each one happened.
   */
  recordServiceEvents(
    events: readonly ResourceManagerEvent[],
    clockNodeName?: string,
  ): void {
    if (events.length === 0) return;
    const earliest = this.#lastServiceReportAt - CLOCK_SKEW_TOLERANCE_MS;
    const now = Date.now();
    this.#lastServiceReportAt = now;
    const hasSlowClock = this.peerClocks.offsetsByBootId
      .values()
      .some((offsetMs) => offsetMs < -SLOW_CLOCK_LAG_MS);
    this.#import(events, (event) => {
      const isPlausible =
        event.time < now + CLOCK_SKEW_TOLERANCE_MS &&
        (event.time > earliest || !hasSlowClock);
      const datedBy = 'by' in event ? event.by : 'resource' in event && event.node;
      const offsetMs = datedBy
        ? this.peerClocks.getOffsetMs(clockNodeName ?? datedBy)
        : 0;
      // The clock may have been right when an earlier event happened.
      const isNewAndDrifted =
        earliest > 0 &&
        event.time > earliest &&
        Math.abs(offsetMs) <= CLOCK_SKEW_TOLERANCE_MS;
      const time = isPlausible ? event.time - (isNewAndDrifted ? offsetMs : 0) : now;
      // Only an event that has happened since the previous report is known to be dated right.
      // A duplicate is dated by this exporter.
      if ((earliest > 0 && time > earliest) || event.kind === 'duplicate') {
        const seen = event.kind === 'fenced' && this.#toRingTime(time);
        return {
          ...event,
          id: getEventId(event),
          time,
          clock: bootId,
          ...(seen && { seen }),
        };
      }
      return isPlausible ? event : { ...event, id: getEventId(event), time };
    });
  }

  /** Places a time in the current ring, unless the exporter has missed its start. */
  #toRingTime(time: number): RingTime | undefined {
    const record = this.#store.currentRecord;
    if (!record || record.startMissed) return undefined;
    // A node that has joined gets Pacemaker's list of the fencings that it did not witness.
    const hasLostMembers = Object.keys(record.departures ?? {}).length > 0;
    if (time < record.startedAt && !hasLostMembers) return undefined;
    const afterMs = Math.max(1, Math.round(time - record.startedAt));
    return { ring: getRingId(record), afterMs };
  }

  /** Records the new events in a peer's message. `now` is the time on the local clock. */
  merge(peer: Node, message: ReceivedPeerHistory, now: number): void {
    const { id, name } = peer;
    this.peerClocks.measure(peer, message, now);
    const lagMs = message.sentAt === undefined ? 0 : -this.peerClocks.getOffsetMs(name);
    this.#import(
      message.events,
      (event) => {
        if (!isEventSentToPeers(event)) return undefined;
        // Pacemaker reports the same operations and fencing on every node, so they have no observer.
        const isClusterWide = 'resource' in event || event.kind === 'fenced';
        if (isClusterWide && !event.clock) return event;
        const attributed = isClusterWide
          ? event
          : { ...event, from: { id, name, time: event.time } };
        const identified = { ...attributed, id: getEventId(attributed) };
        // The peer's present clock error says nothing about an earlier boot.
        const isFromEarlierBoot =
          message.bootId && event.clock && event.clock !== message.bootId;
        // Without a measured offset, the event keeps its clock, which the rings may yet convert.
        return isFromEarlierBoot || (lagMs === 0 && event.clock)
          ? identified
          : { ...identified, time: event.time + lagMs, clock: bootId };
      },
      (event) => this.#update(event),
    );
  }

  /**
   * Stores the events from `list` that are not yet in the history. `convert` turns each item
   * into an event with a local timestamp, or returns undefined to skip it.
   */
  #import<Source>(
    list: readonly Source[],
    convert: (source: Source) => ClusterEvent | undefined,
    onKnown?: (event: ClusterEvent) => void,
  ): void {
    if (this.#importedLists.has(list)) return;
    this.#importedLists.add(list);
    const events = list.flatMap((source) => convert(source) ?? []);
    for (const imported of events.sort((a, b) => a.time - b.time)) {
      const event = this.#identifyFailure(imported);
      if (!this.#store.markSeen(event)) {
        this.#addFencingReason(event);
        onKnown?.(event);
        continue;
      }
      if (event.time > this.#store.since && isLoggedOnImport(event))
        this.#onEvent(event);
      this.#store.putEvent(event);
    }
  }

  /**
   * Gives a failed operation the ID that it has on this node. A monitor and the restart can fail
   * within one second, and a peer may have seen only the restart.
   */
  #identifyFailure(event: ClusterEvent): ClusterEvent {
    if (event.kind !== 'failed' || !event.task) return event;
    const { plain, withTask } = getFailureIds(event, event.task);
    if (this.#store.findEvent(withTask)) return { ...event, id: withTask };
    const first = this.#store.findEvent(plain);
    if (first?.kind !== 'failed') return event;
    // Events that were stored before format 3 have no task.
    return { ...event, id: first.task && first.task !== event.task ? withTask : plain };
  }

  /** Adds the reason for a fencing to a known event. Only one node may know it. */
  #addFencingReason(event: ClusterEvent): void {
    const stored = this.#store.findEvent(getEventId(event));
    if (!stored) return;
    const completed = addFencingEvidence(stored, event);
    if (completed !== stored) this.#store.putEvent(completed);
  }

  /** Updates a known event from a peer's version of it. */
  #update(event: ClusterEvent): void {
    const stored = this.#store.findEvent(getEventId(event));
    // A node that was away finds events in Pacemaker's list, dated by a clock that it does not know.
    if (stored && isDatedBetter(event, stored))
      this.#store.putEvent({
        ...event,
        ...getFencingEvidence(stored),
        // The peer's version can lack the exit reason.
        ...(stored.kind === 'failed' && { reason: stored.reason }),
      });
    // A peer sends an alert again with its duration when it has ended.
    else if (event.kind === 'alert' && stored?.kind === 'alert')
      this.#updateAlert(stored, event);
  }

  #updateAlert(
    stored: AlertPeriodEvent,
    { durationMs, summary }: AlertPeriodEvent,
  ): void {
    // A period that has ended may already include those of other peers.
    if (stored.durationMs === undefined && durationMs !== undefined)
      this.#store.putEvent({ ...stored, durationMs, summary });
  }
}

/** Whether one version of an event comes from a closer witness than another. */
function isDatedBetter(event: ClusterEvent, other: ClusterEvent): boolean {
  const getPosition = ({ seen }: ClusterEvent) =>
    seen ? Number.parseFloat(seen.ring) : Infinity;
  return other.clock
    ? getPosition(event) < getPosition(other)
    : event.clock !== undefined;
}

/** Whether an event from a peer or a resource manager is logged when it is first stored. */
function isLoggedOnImport(event: ClusterEvent): boolean {
  // Departures are logged when they are derived. Each exporter sees the others for itself.
  if (isNodeDeparture(event) || event.kind === 'alert' || event.kind === 'operator')
    return false;
  // A peer that returns sends its old events, which are in its own log already.
  return !event.from || Date.now() - event.time < MAX_AGE_OF_LOGGED_PEER_EVENT_MS;
}

/** Whether exporters send this kind of event to each other. */
export function isEventSentToPeers(event: ClusterEvent): boolean {
  switch (event.kind) {
    case 'quorum':
      return !event.quorate;
    case 'down':
      return event.problem === 'frozen';
    case 'fenced':
      // A copy from Pacemaker's list would count as delivered, and keep a witness from sending.
      return event.clock !== undefined;
    case 'alert':
    case 'operator':
    case 'pause':
    case 'links':
      return true;
    default:
      return 'resource' in event && !event.isLate;
  }
}
