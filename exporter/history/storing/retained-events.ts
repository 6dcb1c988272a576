import { getEventId } from '../../formats/event-id.ts';
import { type ClusterEvent, getEventImportance } from '../../model/event.ts';
import { mergeLinkEvents } from './merge-links.ts';

/** The most starts, stops and failures of all resources together. */
const MAX_RETAINED_RESOURCE_EVENTS = 5_000;
/** The most events of one resource, so that a crash loop evicts only its own. */
const MAX_EVENTS_PER_RESOURCE = 100;
/** The most events that are not about a resource, such as link failures and fencing. */
const MAX_OTHER_EVENTS = 200;
/** The most observations of the operator's actions. Every exporter contributes its own. */
const MAX_OPERATOR_EVENTS = 500;
/**
 * The importance, on the scale of `getEventImportance`, from which an event is evicted from a
 * full history only if no less important event is left.
 */
const PROTECTED_IMPORTANCE = 3;

/**
 * The stored events of the history, limited in number. Resource events have a limit of their
 * own, so that a failover of thousands of guests evicts no node or link event.
 */
export class SizeLimitedEventCollection {
  readonly #eventsById = new Map<string, ClusterEvent>();
  // Each set of IDs is in the order of arrival.
  readonly #otherIds = new Set<string>();
  readonly #operatorIds = new Set<string>();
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
    this.#eventsById.set(id, event);
    if ('resource' in event) this.#limitResourceEvents(id, event.resource, event);
    else if (event.kind === 'operator') this.#limitOperatorEvents(id);
    else if (event.kind !== 'evicted') this.#limitOtherEvents(id);
  }

  /** Replaces each event with the result of `change`, which must not change its kind. */
  replaceEach(change: (event: ClusterEvent) => ClusterEvent): void {
    for (const [id, event] of this.#eventsById) this.#eventsById.set(id, change(event));
  }

  #mergeIntoLastLinkEvent(event: ClusterEvent): boolean {
    for (const id of [...this.#otherIds].reverse()) {
      const previous = this.find(id);
      if (previous?.kind !== 'links' || previous.from?.id !== event.from?.id) continue;
      const merged = mergeLinkEvents(previous, event);
      if (merged) this.#eventsById.set(id, merged);
      return merged !== undefined;
    }
    return false;
  }

  #limitOperatorEvents(newId: string): void {
    if (this.#operatorIds.add(newId).size <= MAX_OPERATOR_EVENTS) return;
    const [oldestId = ''] = this.#operatorIds;
    this.#operatorIds.delete(oldestId);
    this.#eventsById.delete(oldestId);
  }

  #limitOtherEvents(newId: string): void {
    if (this.#otherIds.add(newId).size <= MAX_OTHER_EVENTS) return;
    const ids = [...this.#otherIds];
    const isUnimportant = (id: string) =>
      getEventImportance(this.find(id) as ClusterEvent) < PROTECTED_IMPORTANCE;
    const evictedId = ids.find(isUnimportant) ?? ids[0] ?? '';
    this.#otherIds.delete(evictedId);
    this.#eventsById.delete(evictedId);
  }

  #limitResourceEvents(newId: string, resourceId: string, event: ClusterEvent): void {
    const isFailure = getEventImportance(event) >= PROTECTED_IMPORTANCE;
    (isFailure ? this.#failureIds : this.#transitionIds).add(newId);
    const ownIds = (this.#idsByResource.get(resourceId) ?? new Set<string>()).add(
      newId,
    );
    this.#idsByResource.set(resourceId, ownIds);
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

  /**
   * Evicts the first of some resource events, and notes that in an `evicted` event. Without the
   * note, a later start of the resource would be taken for the end of an earlier outage.
   */
  #evictOldest(ids: ReadonlySet<string>, resourceId?: string): void {
    const [id = ''] = ids;
    const event = this.find(id);
    this.#eventsById.delete(id);
    this.#transitionIds.delete(id);
    this.#failureIds.delete(id);
    if (!event || !('resource' in event)) return;
    const ownIds = this.#idsByResource.get(event.resource);
    if (ownIds?.delete(id) && ownIds.size === 0)
      this.#idsByResource.delete(event.resource);
    const noteId = `evicted ${resourceId ?? ''}`;
    const time = Math.max(event.time, this.find(noteId)?.time ?? 0);
    this.#eventsById.set(noteId, { id: noteId, time, kind: 'evicted', resourceId });
  }
}
