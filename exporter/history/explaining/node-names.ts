import type { Node } from '../../model/node.ts';
import type { ReconstructedRing } from './rings.ts';

/** Returns a node with the name that it had in a ring. */
export type PastNodeResolver = (id: number, ring: ReconstructedRing) => Node;

/**
 * Creates a lookup of recorded node names, so that events outlive the renaming or removal of a
 * node. A ring without names takes them from an earlier ring, a later one, or `resolveNode`.
 */
export function createPastNodeResolver(
  rings: readonly ReconstructedRing[],
  resolveNode: (id: number) => Node,
): PastNodeResolver {
  const named = rings.flatMap(({ index, records }) =>
    records.flatMap(({ memberNames }) => (memberNames ? { index, memberNames } : [])),
  );
  return (id, ring) => {
    const known = named.filter(({ memberNames }) => id in memberNames);
    const closest = known.findLast(({ index }) => index <= ring.index) ?? known[0];
    const name = closest?.memberNames[id];
    return name === undefined ? resolveNode(id) : { id, name };
  };
}
