import {
  type ClusterEvent,
  getDepartureKind,
  isNodeDeparture,
} from '../../model/event.ts';
import { getBeginning } from '../explaining/operation-times.ts';

/** What happens within this time of an operator's action or a stop may be its consequence. */
const CONSEQUENCE_WINDOW_MS = 60_000;

/**
 * Returns how many of the first events are planned work that was over before a failure began.
 * Work in progress, and symptoms such as a link that goes down, belong to the failure.
 * `events` are ordered oldest first, and contain no failure.
 */
export function countEventsOfFinishedWork(
  events: readonly ClusterEvent[],
  failure: ClusterEvent,
): number {
  // The absence of a removed node ends without a join.
  const offlineUntilByNodeId = new Map<number, number>();
  const stoppedResources = new Set<string>();
  let [count, hasPlannedWork] = [0, false];
  for (const [index, event] of events.entries()) {
    if (event.kind === 'membership') {
      for (const { id } of event.left)
        offlineUntilByNodeId.set(id, event.until ?? Infinity);
      for (const { id } of event.joined) offlineUntilByNodeId.delete(id);
    } else if (event.kind === 'stopped' || event.kind === 'demoted')
      stoppedResources.add(event.resource);
    else if ('resource' in event) stoppedResources.delete(event.resource);
    hasPlannedWork ||= isPlanned(event);
    const next = events[index + 1] ?? failure;
    const isLastForAWhile = getBeginning(next) - event.time >= CONSEQUENCE_WINDOW_MS;
    // A resource that stays stopped was meant to, or was an unpromoted instance.
    if (isLastForAWhile) stoppedResources.clear();
    const isOver =
      offlineUntilByNodeId.values().every((until) => until < event.time) &&
      stoppedResources.size === 0 &&
      (isLastForAWhile ? isPlanned(event) || endsWork(event) : endsWork(event));
    const isLinkBack = event.kind === 'links' && event.connected && count === index;
    if (hasPlannedWork && (isOver || isLinkBack)) count = index + 1;
  }
  return count;
}

const isPlanned = (event: ClusterEvent): boolean =>
  event.kind === 'operator' ||
  event.kind === 'stopped' ||
  event.kind === 'demoted' ||
  (isNodeDeparture(event) && getDepartureKind(event) === 'shutDown');

const endsWork = (event: ClusterEvent): boolean =>
  event.kind === 'started' ||
  event.kind === 'promoted' ||
  event.kind === 'up' ||
  (event.kind === 'membership' && event.joined.length > 0) ||
  (event.kind === 'operator' &&
    (event.action === 'standbyOff' || event.action === 'maintenanceOff'));
