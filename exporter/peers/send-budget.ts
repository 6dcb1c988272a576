/** A token bucket that limits how many CPG messages an exporter sends. */
export class SendBudget {
  readonly #capacity: number;
  readonly #getMessagesPerMinute: () => number;
  #messages: number;
  #refilledAt = performance.now();

  /** Creates a full budget. `capacity` is the most messages that can be saved up. */
  constructor(capacity: number, getMessagesPerMinute: () => number) {
    this.#capacity = capacity;
    this.#messages = capacity;
    this.#getMessagesPerMinute = getMessagesPerMinute;
  }

  /** How many messages may be sent now. */
  get available(): number {
    const now = performance.now();
    const refill = ((now - this.#refilledAt) / 60_000) * this.#getMessagesPerMinute();
    this.#messages = Math.min(this.#capacity, this.#messages + refill);
    this.#refilledAt = now;
    return Math.floor(this.#messages);
  }

  /** Charges for a message that Corosync has accepted. */
  spend(): void {
    this.#messages -= 1;
  }
}
