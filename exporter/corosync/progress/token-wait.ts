/**
 * How the token's age compares with the time for a membership change.
 *
 * - `unseen`: the exporter has seen no token on time, so it trusts a high age. A new exporter or a
 *   single read thereby reports a Corosync that is already stuck.
 * - `late`: the age has exceeded that time since it was `firstAgeMs`.
 */
type TokenWait =
  | { readonly phase: 'unseen' | 'onTime' }
  | { readonly phase: 'late'; readonly firstAgeMs: number };

/**
 * Decides from `stats.srp.time_since_token_last_received` whether the token is overdue.
 *
 * A high age alone proves nothing. After `stats.clear`, the age is the machine's uptime until
 * the next token, and a Corosync that was frozen has not yet tried to form a membership. So
 * the age must exceed the time for a membership change, and then grow by as much again.
 * `TotemStateTracker` ignores such an age until the next token, which a stuck Corosync never gets.
 */
export class TokenWaitTracker {
  #wait: TokenWait = { phase: 'unseen' };

  /**
   * Takes the age that Corosync reports, and returns whether the token is overdue. `changeMs`
   * is the token timeout plus the consensus timeout.
   */
  update(ageMs: number, changeMs: number): boolean {
    const wait = this.#wait;
    if (ageMs <= changeMs) {
      this.#wait = { phase: 'onTime' };
      return false;
    }
    if (wait.phase === 'unseen') return ageMs > 2 * changeMs;
    const firstAgeMs = wait.phase === 'late' ? Math.min(wait.firstAgeMs, ageMs) : ageMs;
    this.#wait = { phase: 'late', firstAgeMs };
    return ageMs - Math.max(firstAgeMs, changeMs) > changeMs;
  }
}
