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

/** Decides from the sum of `TOTEM_TIMEOUT_COUNTERS` whether Totem has recently run into a timeout. */
export class TotemTimeoutTracker {
  /** It starts at 0, because the timeouts before the first read can be recent. */
  #count = 0;
  #readAt = Number.NEGATIVE_INFINITY;
  #timedOutAt = Number.NEGATIVE_INFINITY;

  /** Whether there was a timeout within `TOTEM_ERROR_LOOKBACK_MS`. Undefined if that is unknown. */
  get hasRecentTimeout(): boolean | undefined {
    const now = performance.now();
    if (now - this.#timedOutAt < TOTEM_ERROR_LOOKBACK_MS) return true;
    return now - this.#readAt < MAX_READ_AGE_MS ? false : undefined;
  }

  /** Forgets the count, because that of a restarted Corosync cannot be compared with it. */
  reset(): void {
    this.#count = 0;
  }

  /** Takes the current sum, which `stats.clear` can have lowered. */
  update(count: number): void {
    this.#readAt = performance.now();
    if (count > 0 && count !== this.#count) this.#timedOutAt = this.#readAt;
    this.#count = count;
  }
}
