import type { Node } from '../../../../model/node.ts';

/** The two nodes at the ends of a link. */
export interface LinkEndNodes {
  readonly from: Node;
  readonly to: Node;
}

/**
 * What all faulty connections on one link number have in common: one pair of nodes, one
 * node, or only the link's network.
 */
export type LinkFaultLocation =
  | { readonly scope: 'pair'; readonly node: Node; readonly peer: Node }
  | { readonly scope: 'node'; readonly node: Node }
  | { readonly scope: 'network' };

/** Finds what the given pairs of nodes have in common. In a pair, `peer` has the lower ID. */
export function locateLinkFault(
  faultyPairs: readonly LinkEndNodes[],
): LinkFaultLocation {
  const [first] = faultyPairs;
  if (first === undefined) return { scope: 'network' };
  const { from, to } = first;
  if (faultyPairs.length === 1)
    return from.id < to.id
      ? { scope: 'pair', node: to, peer: from }
      : { scope: 'pair', node: from, peer: to };
  const node = [from, to].find(({ id }) =>
    faultyPairs.every((pair) => pair.from.id === id || pair.to.id === id),
  );
  return node ? { scope: 'node', node } : { scope: 'network' };
}
