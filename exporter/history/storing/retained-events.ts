import { getEventId } from '../../formats/event-id.ts';
import {
  type AlertPeriodEvent,
  type ClusterEvent,
  createGeneralEvictionNote,
  getEventImportance,
  QUIET_PERIOD_MS,
} from '../../model/event.ts';
import { groupBy } from '../../util/group-by.ts';
import { mergeAlertPeriods } from './merge-alerts.ts';
import { mergeLinkEvents } from './merge-links.ts';

/** The most starts, stops and failures of all resources together. */
const MAX_RETAINED_RESOURCE_EVENTS = 5_000;
/** The most events of one resource, so that a crash loop evicts only its own. */
const MAX_EVENTS_PER_RESOURCE = 100;
/** A resource with more events than this keeps its first failure when all resources have too many. */
const MIN_CRASH_LOOP_EVENTS = 10;
/** How many of the latest other events are kept, whatever their kind. */
const MAX_RECENT_EVENTS = 1_000;
/** How many important events are preserved when they are no longer among those. */
const MAX_PRESERVED_EVENTS = 500;
/** The importance, on the scale of `getEventImportance`, from which an event is kept longer. */
const PROTECTED_IMPORTANCE = 3;

/**
 * The stored events, limited in number. Resource events have a limit of their
 * own, so that a failover of thousands of guests evicts no node or link event.
 */
export class SizeLimitedEventCollection {
  readonly #eventsById = new Map<string, ClusterEvent>();
  // Each set of IDs is in the order of arrival.
  readonly #recentIds = new Set<string>();
  readonly #preservedIds = new Set<string>();
  readonly #transitionIds = new Set<string>();
  readonly #failureIds = new Set<string>();
  readonly #idsByResource = new Map<string, Set<string>>();

  /** Returns all events, in the order of arrival. */
  list(): ClusterEvent[] {
    return [...this.#eventsById.values()];
  }

  /** Returns the event with an ID, unless it was evicted or merged into another. */
  find(id: string): ClusterEvent | undefined {
    return this.#eventsById.get(id);
  }

  /** Adds an event, or replaces the one with the same ID. */
  put(event: ClusterEvent): void {
    if (event.kind === 'links' && this.#mergeIntoLastLinkEvent(event)) return;
    const id = getEventId(event);
    if (event.kind === 'alert' && this.#mergeIntoPeersAlert(id, event)) return;
    this.#eventsById.set(id, event);
    // A crash loop must not evict the evidence that its resource ran twice.
    if ('resource' in event && event.kind !== 'duplicate')
      this.#limitResourceEvents(id, event.resource, event);
    else if (event.kind !== 'evicted' && !this.#preservedIds.has(id))
      this.#limitOtherEvents(id);
  }

  /** Replaces each event with the result of `change`, which must not change its kind. */
  replaceEach(change: (event: ClusterEvent) => ClusterEvent): void {
    for (const [id, event] of this.#eventsById) this.#eventsById.set(id, change(event));
  }

  #mergeIntoLastLinkEvent(event: ClusterEvent): boolean {
    for (const id of [...this.#recentIds].reverse()) {
      const previous = this.find(id);
      if (previous?.kind !== 'links' || previous.from?.id !== event.from?.id) continue;
      const merged = mergeLinkEvents(previous, event);
      if (merged) this.#eventsById.set(id, merged);
      return merged !== undefined;
    }
    return false;
  }

  /**
   * Keeps one event for all peers that have seen a fault end. The local exporter's event stays
   * as it is, because it is sent to the peers.
   */
  #mergeIntoPeersAlert(id: string, event: AlertPeriodEvent): boolean {
    if (!event.from || event.durationMs === undefined) return false;
    for (const otherId of [...this.#recentIds].reverse()) {
      const other = this.find(otherId);
      const merged = otherId !== id && other?.from && mergeAlertPeriods(other, event);
      if (!merged || merged.durationMs === undefined) continue;
      this.#eventsById.set(otherId, merged);
      this.#deleteOtherEvent(id);
      return true;
    }
    return false;
  }

  #limitOtherEvents(newId: string): void {
    if (this.#recentIds.add(newId).size <= MAX_RECENT_EVENTS) return;
    const [oldestId = ''] = this.#recentIds;
    this.#recentIds.delete(oldestId);
    this.#preservedIds.add(oldestId);
    if (getEventImportance(this.find(oldestId) as ClusterEvent) < PROTECTED_IMPORTANCE)
      this.#evictOtherEvent(oldestId);
    if (this.#preservedIds.size <= MAX_PRESERVED_EVENTS) return;
    // The most frequent kind gives way, so that nightly warnings evict no fencing.
    const idsByKind = groupBy([...this.#preservedIds], (id) => this.find(id)?.kind);
    const [mostFrequent] = [...idsByKind.values()].sort((a, b) => b.length - a.length);
    if (mostFrequent) this.#evictOtherEvent(mostFrequent[0]);
  }

  #evictOtherEvent(id: string): void {
    this.#putEvictionNote(createGeneralEvictionNote(this.find(id)?.time ?? 0));
    this.#deleteOtherEvent(id);
  }

  #deleteOtherEvent(id: string): void {
    this.#eventsById.delete(id);
    this.#recentIds.delete(id);
    this.#preservedIds.delete(id);
  }

  #putEvictionNote(note: ClusterEvent): void {
    const id = getEventId(note);
    if (note.time >= (this.find(id)?.time ?? 0)) this.#eventsById.set(id, note);
  }

  #limitResourceEvents(newId: string, resourceId: string, event: ClusterEvent): void {
    const isFailure = getEventImportance(event) >= PROTECTED_IMPORTANCE;
    (isFailure ? this.#failureIds : this.#transitionIds).add(newId);
    const ownIds = this.#idsByResource.getOrInsert(resourceId, new Set()).add(newId);
    if (ownIds.size > MAX_EVENTS_PER_RESOURCE) this.#evictOldest(ownIds, resourceId);
    if (
      this.#transitionIds.size + this.#failureIds.size <=
      MAX_RETAINED_RESOURCE_EVENTS
    )
      return;
    // Failures stay longer, but must leave room for new starts.
    const areFailuresInMajority = this.#failureIds.size > this.#transitionIds.size;
    this.#evictOldest(areFailuresInMajority ? this.#failureIds : this.#transitionIds);
  }

  /** Whether an event is the first failure of a resource whose events have not paused since. */
  #beginsCrashLoop(id: string): boolean {
    const event = this.find(id);
    if (event?.kind !== 'failed') return false;
    const [firstId, ...laterIds] = this.#idsByResource.get(event.resource) ?? [];
    if (id !== firstId || laterIds.length < MIN_CRASH_LOOP_EVENTS) return false;
    const evictedUntil = [event.resource, ''].map(
      (key) => this.find(`evicted ${key}`)?.time ?? 0,
    );
    let previous = Math.max(event.time, ...evictedUntil);
    return laterIds.every((laterId) => {
      const gapMs = (this.find(laterId)?.time ?? 0) - previous;
      previous += Math.max(0, gapMs);
      return gapMs < QUIET_PERIOD_MS;
    });
  }

  /**
   * Evicts the first of some resource events, and notes that in an `evicted` event. Without the
   * note, a later start of the resource would be taken for the end of an earlier outage.
   */
  #evictOldest(ids: ReadonlySet<string>, resourceId?: string): void {
    let id = '';
    for (id of ids) if (!this.#beginsCrashLoop(id)) break;
    const event = this.find(id);
    this.#eventsById.delete(id);
    this.#transitionIds.delete(id);
    this.#failureIds.delete(id);
    if (!event || !('resource' in event)) return;
    const ownIds = this.#idsByResource.get(event.resource);
    if (ownIds?.delete(id) && ownIds.size === 0)
      this.#idsByResource.delete(event.resource);
    const noteId = `evicted ${resourceId ?? ''}`;
    this.#putEvictionNote({
      id: noteId,
      time: event.time,
      kind: 'evicted',
      resourceId,
    });
  }
}
