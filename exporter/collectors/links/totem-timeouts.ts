import { TOTEM_ERROR_LOOKBACK_MS } from '../../model/totem.ts';

/**
 * The counters below `stats.srp.` that grow when Totem has waited in vain for the token or for
 * consensus. Under packet loss, each node counts in other states. A clean stop or start of a node
 * increases none of them.
 */
export const TOTEM_TIMEOUT_COUNTERS: readonly string[] = [
  'operational_token_lost',
  'gather_token_lost',
  'commit_token_lost',
  'recovery_token_lost',
  'consensus_timeouts',
];

/** The counters cannot be read during a membership change. They prove nothing after this time. */
const MAX_READ_AGE_MS = 60_000;
/**
 * How long the timeouts before the exporter's first read count as recent. They have no date, and
 * are usually old. This bridges the time until the next one, but cannot raise an alert by itself.
 */
const UNDATED_LOOKBACK_MS = 60_000;

/** Decides from the sum of `TOTEM_TIMEOUT_COUNTERS` whether Totem has recently run into a timeout. */
export class TotemTimeoutTracker {
  #count: number | undefined;
  #readAt = Number.NEGATIVE_INFINITY;
  #recentUntil = Number.NEGATIVE_INFINITY;

  /** Whether there was a timeout within `TOTEM_ERROR_LOOKBACK_MS`. Undefined if that is unknown. */
  get hasRecentTimeout(): boolean | undefined {
    const now = performance.now();
    if (now < this.#recentUntil) return true;
    return now - this.#readAt < MAX_READ_AGE_MS ? false : undefined;
  }

  /** Forgets the count, because that of a restarted Corosync cannot be compared with it. */
  reset(): void {
    if (this.#count !== undefined) this.#count = 0;
  }

  /** Takes the current sum, which `stats.clear` can have lowered. */
  update(count: number): void {
    this.#readAt = performance.now();
    const lookbackMs =
      this.#count === undefined ? UNDATED_LOOKBACK_MS : TOTEM_ERROR_LOOKBACK_MS;
    if (count > 0 && count !== this.#count)
      this.#recentUntil = this.#readAt + lookbackMs;
    this.#count = count;
  }
}
