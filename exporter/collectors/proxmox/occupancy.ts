import type { AffinityGroup } from './affinity.ts';
import type { Guest } from './state.ts';

/**
 * Counts the members of each affinity group on each node. A simulation works on a fork, which
 * stores only its own moves, so it does not have to copy the counts of all guests.
 */
export class GroupOccupancy {
  readonly #base: GroupOccupancy | undefined;
  readonly #counts = new Map<AffinityGroup, Map<string, number>>();

  /** With `base`, creates a fork: changes to it do not affect `base`. */
  constructor(base?: GroupOccupancy) {
    this.#base = base;
  }

  /** Returns the number of a group's members by node name. Nodes without any are omitted. */
  getCounts(group: AffinityGroup): ReadonlyMap<string, number> {
    return this.#counts.get(group) ?? this.#base?.getCounts(group) ?? new Map();
  }

  /** Counts a guest on the nodes that its HA state implies. */
  add(group: AffinityGroup, guest: Guest): void {
    for (const node of listOccupiedNodes(guest)) this.#change(group, node, 1);
  }

  /** Undoes `add()`. */
  remove(group: AffinityGroup, guest: Guest): void {
    for (const node of listOccupiedNodes(guest)) this.#change(group, node, -1);
  }

  /** Counts a recovered member of a group on its new node. */
  addRecovered(group: AffinityGroup, node: string): void {
    this.#change(group, node, 1);
  }

  #change(group: AffinityGroup, node: string, delta: number): void {
    const counts = this.#counts.get(group) ?? new Map(this.getCounts(group));
    const count = (counts.get(node) ?? 0) + delta;
    if (count > 0) counts.set(node, count);
    else counts.delete(node);
    this.#counts.set(group, counts);
  }
}

/** Lists the nodes on which the HA manager counts a guest when it applies affinity rules. */
function listOccupiedNodes({ node, target, state }: Guest): readonly string[] {
  if (state === 'stopped' || state === 'request_start') return [];
  if (target === undefined || target === node) return [node];
  return state === 'request_start_balance' ? [target] : [node, target];
}
