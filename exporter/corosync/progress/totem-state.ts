import type { CmapEvent } from '../../../src/index.ts';
import { GATHER_COUNT_KEY, parseTokenAgeMs, TICK_MS } from './announcements.ts';

/** The token's age grows by one tick at a time, or by two if Corosync's timer is late. */
const MAX_AGE_GROWTH_MS = 2 * TICK_MS;

/** The timeouts of Totem that are in effect. */
export interface TotemTimeouts {
  /** Up to this age, the token may only be resting on an idle ring. */
  readonly maxRestMs: number;
  /** The token timeout plus the consensus timeout. */
  readonly changeMs: number;
}

/**
 * The state that Totem has last announced. `notedAt` is when the exporter learned that it gathers,
 * on the monotonic clock. `laterTicks` counts the ticks that have ended since.
 */
type TotemPhase =
  | { readonly name: 'operational' }
  | { readonly name: 'gathering'; readonly notedAt: number; laterTicks: number };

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
  /**
   * After `stats.clear` or a freeze, the age jumps. It is no wait, until the next token resets it.
   * The rule of `TokenWaitTracker` would miss every wait shorter than two membership changes.
   */
  #hasAgeJumped = false;
  #phase: TotemPhase = { name: 'operational' };

  constructor(tokenAgeMs: number) {
    this.#tokenAgeMs = tokenAgeMs;
  }

  /** The last age that Corosync has reported. */
  get tokenAgeMs(): number {
    return this.#tokenAgeMs;
  }

  /** Whether Totem is forming a membership now. No tick may be queued. */
  isGathering(timeouts: TotemTimeouts): boolean {
    const phase = this.#phase;
    // Ticks are missing while the token's age does not change.
    return (
      phase.name === 'gathering' &&
      performance.now() - phase.notedAt <= timeouts.changeMs &&
      this.#wasGatheringAtLastTick(timeouts)
    );
  }

  /** Takes the announcement that Totem has gathered, or has become operational. */
  handleStateChange({ key, value }: CmapEvent): void {
    // The change to 0 is `stats.clear`.
    this.#phase =
      key === GATHER_COUNT_KEY && Number(value) > 0
        ? { name: 'gathering', notedAt: performance.now(), laterTicks: 0 }
        : { name: 'operational' };
  }

  /** Takes the announcement of the token's age, which ends a tick. */
  handleTick({ value }: CmapEvent): void {
    const ageMs = parseTokenAgeMs(value);
    const growthMs = ageMs - this.#tokenAgeMs;
    this.#tokenAgeMs = ageMs;
    if (ageMs <= MAX_AGE_GROWTH_MS) this.#hasAgeJumped = false;
    else if (growthMs < 0 || growthMs > MAX_AGE_GROWTH_MS) this.#hasAgeJumped = true;
    if (this.#phase.name === 'gathering') this.#phase.laterTicks += 1;
  }

  /** Returns for how long Totem is known to have been blocked up to the last tick. */
  getBlockedMs(timeouts: TotemTimeouts): number {
    const isWaiting = !this.#hasAgeJumped && this.#tokenAgeMs > timeouts.maxRestMs;
    const gatherMs = this.#wasGatheringAtLastTick(timeouts) ? TICK_MS : 0;
    return Math.max(isWaiting ? this.#tokenAgeMs : 0, gatherMs);
  }

  /**
   * A blocked Totem gathers again within `changeMs`. Older evidence expires, because `stats.clear`
   * can hide the return to the operational state.
   */
  #wasGatheringAtLastTick({ changeMs }: TotemTimeouts): boolean {
    const phase = this.#phase;
    return phase.name === 'gathering' && (phase.laterTicks - 1) * TICK_MS <= changeMs;
  }
}
