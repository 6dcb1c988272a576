import type { ClusterEvent } from '../../../model/event.ts';
import { hasCleanShutdownMarker } from '../../../model/legacy-event.ts';

/**
 * Whether the last event about a node's membership is a clean shutdown of its Corosync.
 * `events` is ordered newest first.
 */
export function wasShutDownCleanly(
  nodeId: number,
  events: readonly ClusterEvent[],
): boolean {
  const last = events.find((event) =>
    event.kind === 'membership'
      ? [...event.joined, ...event.left].some(({ id }) => id === nodeId)
      : event.kind === 'loss' && event.node.id === nodeId,
  );
  return last?.kind === 'membership' && hasCleanShutdownMarker(last);
}
