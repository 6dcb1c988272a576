/** How long the network counts as troubled after a membership change or a retransmit. */
const SETTLING_MS = 20_000;
/** One missing reply can belong to a ping that is still in flight. */
const MIN_LOST_PINGS = 2;

/** What one read of Corosync shows about packet loss. */
export interface PacketLossEvidence {
  /** The most pings that any one link has lost recently. */
  readonly recentlyLostPings: number;
  /** The sum of Totem's counters of retransmits and token losses, if they are known. */
  readonly totemErrors: number | undefined;
}

/**
 * Decides whether Corosync's network is calm enough for messages that can wait. It is not at
 * first, so an exporter in a crash loop never gets that far.
 */
export class CalmDetector {
  #disturbedAt = performance.now();
  #isLosingPings = false;
  #totemErrors: number | undefined;

  get isCalm(): boolean {
    return !this.#isLosingPings && performance.now() - this.#disturbedAt >= SETTLING_MS;
  }

  /** Notes that the members of the cluster have changed, or that an exporter has joined. */
  noteMembershipChange(): void {
    this.#disturbedAt = performance.now();
  }

  update({ recentlyLostPings, totemErrors }: PacketLossEvidence): void {
    this.#isLosingPings = recentlyLostPings >= MIN_LOST_PINGS;
    if (totemErrors === undefined) return;
    if (totemErrors > (this.#totemErrors ?? totemErrors))
      this.#disturbedAt = performance.now();
    this.#totemErrors = totemErrors;
  }
}
