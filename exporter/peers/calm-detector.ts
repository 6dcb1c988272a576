import type { PingCounts } from '../model/link-quality.ts';

/** How long the network counts as troubled after a membership change or a retransmit. */
const SETTLING_MS = 20_000;
/** This allows one of the usual 60 recent pings, which may still be in flight. */
const MAX_LOSS_RATIO = 0.02;

/** What one read of Corosync shows about packet loss. */
export interface PacketLossEvidence {
  /** The recent pings of each link that is up. */
  readonly recentPings: readonly PingCounts[];
  /** The sum of Totem's counters of retransmits and token losses, if they are known. */
  readonly totemErrors: number | undefined;
}

/**
 * Decides whether Corosync's network is calm enough for messages that can wait. It is not at
 * first, so an exporter in a crash loop never gets that far.
 */
export class CalmDetector {
  #disturbedAt = performance.now();
  #mayBeLosingPings = false;
  #totemErrors: number | undefined;

  get isCalm(): boolean {
    return (
      !this.#mayBeLosingPings && performance.now() - this.#disturbedAt >= SETTLING_MS
    );
  }

  /** Notes that the members of the cluster have changed, or that an exporter has joined. */
  noteMembershipChange(): void {
    this.#disturbedAt = performance.now();
  }

  update({ recentPings, totemErrors }: PacketLossEvidence): void {
    // After a membership change, a link has no pings yet that could show a loss.
    this.#mayBeLosingPings = recentPings.some(
      ({ sent, lost }) => sent === 0 || lost > sent * MAX_LOSS_RATIO,
    );
    if (totemErrors === undefined) return;
    if (totemErrors > (this.#totemErrors ?? totemErrors))
      this.#disturbedAt = performance.now();
    this.#totemErrors = totemErrors;
  }
}
