/** How often Totem has entered two of its states, from `stats.srp`. */
export interface TotemStateCounts {
  readonly operational: number;
  readonly gather: number;
}

/**
 * Decides from Totem's counters whether it is forming a membership.
 *
 * Under packet loss, Totem can go round between its gather, commit and recovery states for
 * minutes. Its clients are blocked, but get no event, and single tokens still arrive. The round
 * begins in the gather state, and ends only in the operational state.
 */
export class GatherTracker {
  #last: TotemStateCounts | undefined;
  #gatheredAt = Number.NEGATIVE_INFINITY;

  /** Forgets the counts, because those of a restarted Corosync cannot be compared with them. */
  reset(): void {
    this.#last = undefined;
  }

  /**
   * Takes the current counts, and returns whether Totem has entered the gather state since it
   * was last operational. `changeMs` is the token timeout plus the consensus timeout.
   */
  update(counts: TotemStateCounts, changeMs: number): boolean {
    const now = performance.now();
    if (counts.operational !== this.#last?.operational)
      this.#gatheredAt = Number.NEGATIVE_INFINITY;
    else if (counts.gather > this.#last.gather) this.#gatheredAt = now;
    this.#last = counts;
    // A blocked Totem gathers again within this time. Older evidence expires, because
    // `stats.clear` and a change between two reads can restore the same operational count.
    return now - this.#gatheredAt <= changeMs;
  }
}
