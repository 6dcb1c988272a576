import {
  type ClusterEvent,
  getDepartedNode,
  isNodeDeparture,
} from '../../model/event.ts';

/** A time in which a clone without promotion had no working instance. */
export interface CloneOutage {
  readonly resource: string;
  /** The failure, stop or departure that ended the last instance. */
  readonly cause: ClusterEvent;
  /** The next start, or the observation that an instance runs again. */
  readonly recovery: ClusterEvent | undefined;
}

/** Lists the outages that a status has confirmed, if their beginning is known. `timeline` is newest first. */
export function listCloneOutages(
  timeline: readonly ClusterEvent[],
): readonly CloneOutage[] {
  const resources = timeline.flatMap((event) =>
    event.kind === 'unavailable' && event.isLate ? event.resource : [],
  );
  return [...new Set(resources)].flatMap((resource) =>
    findOutages(
      resource,
      timeline
        .filter((event) =>
          'resource' in event ? event.resource === resource : isNodeDeparture(event),
        )
        .reverse(),
    ),
  );
}

/** `events` are those of one clone and all departures, oldest first. */
function findOutages(
  resource: string,
  events: readonly ClusterEvent[],
): readonly CloneOutage[] {
  const outages: CloneOutage[] = [];
  const lastKindByNode = new Map<string, ClusterEvent['kind']>();
  let cause: ClusterEvent | undefined;
  for (const [index, event] of events.entries()) {
    if (event.kind === 'unavailable') {
      // If the end of an instance was missed, the outage began at an unknown time.
      if (cause && ![...lastKindByNode.values()].includes('started'))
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
    if (isRecovery(event)) cause = undefined;
    else if (endsInstance(event, lastKindByNode.get(node))) cause = event;
    lastKindByNode.set(node, event.kind);
  }
  return outages;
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
