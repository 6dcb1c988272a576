import type { ClusterEvent } from '../../model/event.ts';

/**
 * The longest time between two link events, both down or both up, for which they can be
 * merged into one event.
 */
const MERGE_WINDOW_MS = 10_000;

/**
 * Merges two link events into one, if they are about several links to one node, or about
 * the same links to several nodes. Returns undefined if they cannot be merged.
 */
export function mergeLinkEvents(
  earlier: ClusterEvent | undefined,
  event: ClusterEvent,
): ClusterEvent | undefined {
  if (earlier?.kind !== 'links' || event.kind !== 'links') return undefined;
  if (earlier.connected !== event.connected) return undefined;
  if (Math.abs(event.time - earlier.time) > MERGE_WINDOW_MS) return undefined;
  const { node, others, numbers } = earlier;
  if (others.length === 0 && node.id === event.node.id)
    return { ...earlier, numbers: [...new Set([...numbers, ...event.numbers])].sort() };
  if (numbers.join() !== event.numbers.join()) return undefined;
  const isListed = [node, ...others].some(({ id }) => id === event.node.id);
  return isListed ? earlier : { ...earlier, others: [...others, event.node] };
}
