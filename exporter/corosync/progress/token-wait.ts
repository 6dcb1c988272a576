/**
 * Decides from `stats.srp.time_since_token_last_received` whether the token is overdue.
 *
 * A high age alone proves nothing. After `stats.clear`, the age is the machine's uptime until
 * the next token, and a Corosync that was frozen has not yet tried to form a membership. So
 * the age must exceed the time for a membership change, and then grow by as much again.
 */
export class TokenWaitTracker {
  /**
   * The first age of the current wait that exceeded the time for a membership change. It starts
   * at 0, so that a new exporter or a single read reports a Corosync that is already stuck.
   */
  #firstLateAgeMs = 0;

  /**
   * Takes the age that Corosync reports, and returns whether the token is overdue. `changeMs`
   * is the token timeout plus the consensus timeout.
   */
  update(ageMs: number, changeMs: number): boolean {
    this.#firstLateAgeMs =
      ageMs > changeMs ? Math.min(this.#firstLateAgeMs, ageMs) : Infinity;
    return ageMs - Math.max(this.#firstLateAgeMs, changeMs) > changeMs;
  }
}
