import type { ClusterEvent } from '../model/event.ts';

/** Links that go down or up within this time are one change. */
const TOGETHER = 10_000;

/**
 * One change for the same links to several nodes, or for several links to one node;
 * undefined if they have nothing in common.
 */
export function mergeLinks(
  before: ClusterEvent | undefined,
  change: ClusterEvent,
): ClusterEvent | undefined {
  if (before?.kind !== 'links' || change.kind !== 'links') return undefined;
  if (before.connected !== change.connected) return undefined;
  if (Math.abs(change.time - before.time) > TOGETHER) return undefined;
  const [numbers, others] = [before.numbers, before.others];
  if (others.length === 0 && before.node.id === change.node.id)
    return { ...before, numbers: [...new Set([...numbers, ...change.numbers])].sort() };
  if (numbers.join() !== change.numbers.join()) return undefined;
  const isKnown = [before.node, ...others].some(({ id }) => id === change.node.id);
  return isKnown ? before : { ...before, others: [...others, change.node] };
}
