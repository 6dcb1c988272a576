import type { CmapEvent } from '../../../src/index.ts';
import {
  GATHER_COUNT_KEY,
  OPERATIONAL_COUNT_KEY,
  parseTokenAgeMs,
  TICK_MS,
} from './announcements.ts';

/** The token's age grows by one tick at a time, or by two if Corosync's timer is late. */
const MAX_AGE_GROWTH_MS = 2 * TICK_MS;

/** The timeouts of Totem that are in effect. */
export interface TotemTimeouts {
  readonly tokenMs: number;
  /** The token timeout plus the consensus timeout. */
  readonly changeMs: number;
}

/**
 * Follows Corosync's announcements on one connection, and decides at each tick whether Totem is
 * blocked.
 *
 * Under packet loss, Totem can go round between its gather, commit and recovery states for
 * minutes. Its clients are blocked, but get no event, and single tokens still arrive. The round
 * begins in the gather state, and ends only in the operational state.
 */
export class TotemStateTracker {
  #tokenAgeMs: number;
  /** After `stats.clear` or a freeze, the age jumps. It is no wait, until the next token resets it. */
  #hasAgeJumped = false;
  /** When the exporter last learned that Totem gathers, on the monotonic clock. Undefined if it has been operational since. */
  #gatheredAt: number | undefined;
  #ticksSinceGather = 0;

  constructor(tokenAgeMs: number) {
    this.#tokenAgeMs = tokenAgeMs;
  }

  /** The last age that Corosync has reported. */
  get tokenAgeMs(): number {
    return this.#tokenAgeMs;
  }

  /** Whether Totem is forming a membership now. No tick may be queued. */
  isGathering(timeouts: TotemTimeouts): boolean {
    // Ticks are missing while the token's age does not change.
    const elapsedMs = performance.now() - (this.#gatheredAt ?? 0);
    return this.#wasGatheringAtLastTick(timeouts) && elapsedMs <= timeouts.changeMs;
  }

  /**
   * Takes one announcement. If it ends a tick, returns for how long Totem is known to have been
   * blocked up to that tick, which is 0 if it is not blocked.
   */
  handle(
    { key, value }: CmapEvent,
    timeouts: TotemTimeouts | undefined,
  ): number | undefined {
    if (key === OPERATIONAL_COUNT_KEY) {
      this.#gatheredAt = undefined;
      return undefined;
    }
    if (key === GATHER_COUNT_KEY) {
      // The change to 0 is `stats.clear`.
      this.#gatheredAt = Number(value) > 0 ? performance.now() : undefined;
      this.#ticksSinceGather = 0;
      return undefined;
    }
    this.#ticksSinceGather += 1;
    const waitMs = this.#updateAge(parseTokenAgeMs(value));
    if (timeouts === undefined) return 0;
    // On an idle ring, the token rests for about a fifth of its timeout.
    const longWaitMs = waitMs > timeouts.tokenMs / 2 ? waitMs : 0;
    return Math.max(longWaitMs, this.#wasGatheringAtLastTick(timeouts) ? TICK_MS : 0);
  }

  /**
   * A blocked Totem gathers again within `changeMs`. Older evidence expires, because `stats.clear`
   * can hide the return to the operational state.
   */
  #wasGatheringAtLastTick({ changeMs }: TotemTimeouts): boolean {
    const elapsedMs = (this.#ticksSinceGather - 1) * TICK_MS;
    return this.#gatheredAt !== undefined && elapsedMs <= changeMs;
  }

  /** Returns for how long Corosync has been waiting for the token, or 0 if that is unknown. */
  #updateAge(ageMs: number): number {
    const growthMs = ageMs - this.#tokenAgeMs;
    this.#tokenAgeMs = ageMs;
    if (ageMs <= MAX_AGE_GROWTH_MS) this.#hasAgeJumped = false;
    else if (growthMs < 0 || growthMs > MAX_AGE_GROWTH_MS) this.#hasAgeJumped = true;
    return this.#hasAgeJumped ? 0 : ageMs;
  }
}
