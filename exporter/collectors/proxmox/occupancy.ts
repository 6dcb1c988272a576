import type { ColocatedGuestGroup } from './affinity.ts';
import type { HaGuest } from './state.ts';

/**
 * Counts how many guests of each affinity group are on each node. A failover simulation works
 * on a copy-on-write instance that stores only its own changes, so it does not have to copy
 * the counts of all guests.
 */
export class AffinityGroupGuestCountsByNode {
  readonly #base: AffinityGroupGuestCountsByNode | undefined;
  readonly #counts = new Map<ColocatedGuestGroup, Map<string, number>>();

  /**
   * Creates empty counts or, with `base`, a copy-on-write view of those counts. Changes to
   * the view do not affect `base`.
   */
  constructor(base?: AffinityGroupGuestCountsByNode) {
    this.#base = base;
  }

  /** Returns the number of a group's members by node name. Nodes without any are omitted. */
  getCounts(group: ColocatedGuestGroup): ReadonlyMap<string, number> {
    return this.#counts.get(group) ?? this.#base?.getCounts(group) ?? new Map();
  }

  /**
   * Increments the count of a guest's affinity group on each node that the guest occupies:
   * none while it is stopped, and both source and target while it migrates.
   */
  add(group: ColocatedGuestGroup, guest: HaGuest): void {
    for (const node of listOccupiedNodes(guest)) this.#change(group, node, 1);
  }

  /**
   * Decrements the count of a guest's affinity group on each node that the guest occupies,
   * which undoes `add()`.
   */
  remove(group: ColocatedGuestGroup, guest: HaGuest): void {
    for (const node of listOccupiedNodes(guest)) this.#change(group, node, -1);
  }

  /**
   * Increments an affinity group's count on `node`, after the simulation has recovered one of
   * the group's guests there.
   */
  addRecovered(group: ColocatedGuestGroup, node: string): void {
    this.#change(group, node, 1);
  }

  #change(group: ColocatedGuestGroup, node: string, delta: number): void {
    const counts = this.#counts.getOrInsertComputed(
      group,
      () => new Map(this.getCounts(group)),
    );
    const count = (counts.get(node) ?? 0) + delta;
    if (count > 0) counts.set(node, count);
    else counts.delete(node);
  }
}

/** Lists the nodes on which the HA manager counts a guest when it applies affinity rules. */
function listOccupiedNodes({ node, target, state }: HaGuest): readonly string[] {
  if (state === 'stopped' || state === 'request_start') return [];
  if (target === undefined || target === node) return [node];
  return state === 'request_start_balance' ? [target] : [node, target];
}
