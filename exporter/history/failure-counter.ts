import { getEventId } from '../formats/event-id.ts';
import { findRejoinTime } from '../model/absence-lookup.ts';
import {
  type ClusterEvent,
  getAbsence,
  isNodeFailure,
  type NodeFailureEvent,
} from '../model/event.ts';
import type { Node } from '../model/node.ts';
import { listDeparturesOfNode } from '../model/node-departures.ts';
import { memoizeLast } from '../util/memoize.ts';

/**
 * The greatest age, since its detection, at which a node failure still increases the failure
 * counter when this exporter learns of it.
 */
const MAX_COUNTED_AGE_MS = 3_600_000;

/** How often and how recently one node has left the cluster without a clean shutdown. */
export interface NodeFailureStats {
  /** The number of failures since the exporter started. */
  readonly failures: number;
  /** When the last failure happened, in milliseconds since the epoch. */
  readonly lastFailureAt?: number;
  /** Seconds since the last failure was detected. */
  readonly failureAgeSeconds?: number;
}

/** Counts each failure of a node once. */
export class FailureCounter {
  readonly #getLocalNodeId: () => number | undefined;
  readonly #listStoredEvents: () => readonly ClusterEvent[];
  /**
   * The event IDs of the node failures that this process or an earlier one has added to the
   * failure counters, so that none is added twice.
   */
  readonly #countedIds = new Set<string>();
  readonly #failureCountByNode = new Map<number, number>();
  readonly #listNodeEvents = memoizeLast((timeline: readonly ClusterEvent[]) =>
    timeline.filter(({ kind }) => kind === 'loss' || kind === 'membership'),
  );

  constructor(
    getLocalNodeId: () => number | undefined,
    listStoredEvents: () => readonly ClusterEvent[],
  ) {
    this.#listStoredEvents = listStoredEvents;
    this.#getLocalNodeId = getLocalNodeId;
  }

  /** Notes the failures that an earlier process has counted. */
  markCounted(events: readonly ClusterEvent[]): void {
    for (const event of events.filter(isNodeFailure))
      this.#countedIds.add(getEventId(event));
  }

  /** Forgets the event IDs of closed records, and the counts of the machines that are gone. */
  forget(formerIds: readonly number[], openEvents: readonly ClusterEvent[]): void {
    const openIds = new Set(openEvents.map(getEventId));
    for (const id of this.#countedIds)
      if (!openIds.has(id)) this.#countedIds.delete(id);
    for (const id of formerIds) this.#failureCountByNode.delete(id);
  }

  /** Returns how often and how recently a node has failed. */
  getStats(node: Node, timeline: readonly ClusterEvent[]): NodeFailureStats {
    const last = listDeparturesOfNode(node, this.#listNodeEvents(timeline)).find(
      (event) => this.isCountable(event),
    );
    const count = this.#failureCountByNode.get(node.id) ?? 0;
    if (!last) return { failures: count };
    const ageSeconds = Math.max(0, getAgeMs(last)) / 1000;
    return { failures: count, lastFailureAt: last.time, failureAgeSeconds: ageSeconds };
  }

  /** Counts a failure, unless it is old or has been counted. */
  count(failure: NodeFailureEvent): void {
    const id = getEventId(failure);
    // An old failure is not marked as counted: it may only look old while a clock is wrong.
    if (this.#countedIds.has(id) || getAgeMs(failure) > MAX_COUNTED_AGE_MS) return;
    this.#countedIds.add(id);
    if (continuesClosedFailure(failure, this.#listStoredEvents())) return;
    const nodeId = failure.node.id;
    this.#failureCountByNode.set(
      nodeId,
      (this.#failureCountByNode.get(nodeId) ?? 0) + 1,
    );
  }

  /**
   * Whether an event increases a node's failure counter. Any failure of another node does;
   * for the local node, a crash does, but isolation from the cluster does not.
   */
  isCountable(event: ClusterEvent): event is NodeFailureEvent {
    return (
      isNodeFailure(event) &&
      (event.died === true || event.node.id !== this.#getLocalNodeId())
    );
  }
}

/**
 * Whether a failure falls into an absence that was counted before its records were closed. A node
 * that was away then brings its own records of that absence.
 */
const continuesClosedFailure = (
  failure: NodeFailureEvent,
  stored: readonly ClusterEvent[],
): boolean =>
  stored
    .filter(isNodeFailure)
    .some(
      (closed) =>
        closed.evidence !== undefined &&
        closed.node.id === failure.node.id &&
        closed.time < (failure.until ?? Infinity) &&
        failure.time < (findRejoinTime(getAbsence(closed), stored) ?? Infinity),
    );

/** The time since a failure was detected. */
const getAgeMs = ({ time, noticed = time }: NodeFailureEvent): number =>
  Date.now() - noticed;
