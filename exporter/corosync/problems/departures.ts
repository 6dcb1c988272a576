import { type ClusterEvent, hasCleanShutdownMarker } from '../../model/event.ts';

/** Finds the last join or departure of a node. `events` is ordered newest first. */
const findLastMembershipEvent = (
  nodeId: number,
  events: readonly ClusterEvent[],
): ClusterEvent | undefined =>
  events.find((event) =>
    event.kind === 'membership'
      ? [...event.joined, ...event.left].some(({ id }) => id === nodeId)
      : event.kind === 'loss' && event.node.id === nodeId,
  );

/** Whether the last event about a node's membership is a clean shutdown of its Corosync. */
export function wasShutDownCleanly(
  nodeId: number,
  events: readonly ClusterEvent[],
): boolean {
  const last = findLastMembershipEvent(nodeId, events);
  return last?.kind === 'membership' && hasCleanShutdownMarker(last);
}

/** Whether the last event about a node's membership is a departure without a clean shutdown. */
export const hasLeftUnexpectedly = (
  nodeId: number,
  events: readonly ClusterEvent[],
): boolean => findLastMembershipEvent(nodeId, events)?.kind === 'loss';

/** Says why a configured node is not a member, as far as the event history shows it. */
export function explainWhyNodeIsOffline(
  nodeId: number,
  events: readonly ClusterEvent[],
): string {
  if (wasShutDownCleanly(nodeId, events)) return 'Corosync was shut down cleanly there';
  return hasLeftUnexpectedly(nodeId, events)
    ? 'it left without a clean shutdown, as after a crash, fencing or a network failure'
    : 'the history does not show how it left. Its Corosync may not have been started';
}
