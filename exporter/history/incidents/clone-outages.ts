import {
  type ClusterEvent,
  getDepartedNode,
  isNodeDeparture,
} from '../../model/event.ts';
import { groupByKeys } from '../../util/group-by.ts';

/** If a status confirms an outage later than this, an unknown instance can have worked meanwhile. */
const MAX_CONFIRMATION_DELAY_MS = 300_000;

/** A time in which a clone without promotion had no working instance. */
export interface CloneOutage {
  readonly resource: string;
  /** The failure, stop or departure that ended the last instance. */
  readonly cause: ClusterEvent;
  /** The next start, or the observation that an instance runs again. */
  readonly recovery: ClusterEvent | undefined;
}

/** What the events show about the instances of a clone. */
export interface CloneTrace {
  readonly resource: string;
  readonly outages: readonly CloneOutage[];
  /** The last failure, stop or departure that ended an instance on each node. */
  readonly lastEndByNode: ReadonlyMap<string, ClusterEvent>;
}

/** Lists the outages that a status has confirmed, if their beginning is known. `timeline` is newest first. */
export function listCloneOutages(
  timeline: readonly ClusterEvent[],
): readonly CloneOutage[] {
  const resources = new Set(
    timeline.flatMap((event) =>
      event.kind === 'unavailable' && event.isLate ? event.resource : [],
    ),
  );
  return traceClones([...resources], timeline).flatMap(({ outages }) => outages);
}

/** Follows the instances of some clones through a timeline, which is newest first. */
export function traceClones(
  resources: readonly string[],
  timeline: readonly ClusterEvent[],
): readonly CloneTrace[] {
  if (resources.length === 0) return [];
  const eventsByResource = groupByKeys(timeline.toReversed(), (event) =>
    'resource' in event ? [event.resource] : isNodeDeparture(event) ? resources : [],
  );
  return resources.map((resource) =>
    traceClone(resource, eventsByResource.get(resource) ?? []),
  );
}

/** `events` are those of one clone and all departures, oldest first. */
function traceClone(resource: string, events: readonly ClusterEvent[]): CloneTrace {
  const outages: CloneOutage[] = [];
  const lastEndByNode = new Map<string, ClusterEvent>();
  const lastKindByNode = new Map<string, ClusterEvent['kind']>();
  let cause: ClusterEvent | undefined;
  for (const [index, event] of events.entries()) {
    if (event.kind === 'unavailable') {
      // If the end of an instance was missed, the outage began at an unknown time.
      if (
        cause &&
        event.time - cause.time <= MAX_CONFIRMATION_DELAY_MS &&
        ![...lastKindByNode.values()].includes('started')
      )
        outages.push({
          resource,
          cause,
          recovery: events.slice(index).find(isRecovery),
        });
      lastKindByNode.clear();
      continue;
    }
    const node = isNodeDeparture(event)
      ? getDepartedNode(event).name
      : 'resource' in event
        ? event.node
        : '';
    const previous = lastKindByNode.get(node);
    // Only a start shows that the clone ran on a node that has left, or even existed then.
    const isProven = !isNodeDeparture(event) || previous === 'started';
    if (isRecovery(event)) cause = undefined;
    else if (endsInstance(event, previous)) {
      cause = isProven ? event : undefined;
      lastEndByNode.set(node, event);
    }
    lastKindByNode.set(node, event.kind);
  }
  return { resource, outages, lastEndByNode };
}

const isRecovery = ({ kind }: ClusterEvent): boolean =>
  kind === 'started' || kind === 'available';

/** Whether an instance can have worked until an event, given the previous event on its node. */
function endsInstance(
  event: ClusterEvent,
  previous: ClusterEvent['kind'] | undefined,
): boolean {
  if (isNodeDeparture(event)) return previous !== 'failed' && previous !== 'stopped';
  const task = event.kind === 'failed' ? event.task : undefined;
  // A failed restart can replace the failed monitor in Pacemaker's list.
  if (task === 'start') return previous === 'started';
  return task === 'monitor' || previous !== 'failed';
}
