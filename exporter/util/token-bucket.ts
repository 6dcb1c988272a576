/** Limits the rate of something, such as messages or requests, and allows a burst. */
export class TokenBucket {
  readonly #capacity: number;
  readonly #getTokensPerMinute: () => number;
  #tokens: number;
  #refilledAt = performance.now();

  /** Creates a full bucket. `capacity` is the most tokens that can be saved up. */
  constructor(capacity: number, getTokensPerMinute: () => number) {
    this.#capacity = capacity;
    this.#tokens = capacity;
    this.#getTokensPerMinute = getTokensPerMinute;
  }

  /** How many tokens may be spent now. */
  get available(): number {
    const now = performance.now();
    const refill = ((now - this.#refilledAt) / 60_000) * this.#getTokensPerMinute();
    this.#tokens = Math.min(this.#capacity, this.#tokens + refill);
    this.#refilledAt = now;
    return Math.floor(this.#tokens);
  }

  /** Takes one token. */
  spend(): void {
    this.#tokens -= 1;
  }
}
