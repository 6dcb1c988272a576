/** The time within which a scrape is answered, counted from the request. */
const SCRAPE_DEADLINE_MS = 3_000;
const MIN_RESERVE_MS = 200;
/** Waiting keeps half of the time, however expensive the exporter's own work is. */
const MAX_RESERVE_MS = SCRAPE_DEADLINE_MS / 2;
/** How many times longer than its CPU time the exporter's work takes on a starved host. */
const STARVED_HOST_SLOWDOWN = 10;
const REMEMBERED_READ_COUNT = 4;

/**
 * Divides the three seconds of a scrape between waiting for Corosync and for files, and the
 * exporter's own work after that: parsing, checks and formatting. That work cannot be
 * interrupted, so time is reserved for it, in proportion to the CPU time that it needed in
 * recent reads.
 */
export class ScrapeTimeBudget {
  readonly #recentWorkMs: number[] = [];

  /** How long a read may wait, counted from the request. */
  get waitMs(): number {
    const workMs = Math.max(0, ...this.#recentWorkMs);
    const reserveMs = MIN_RESERVE_MS + STARVED_HOST_SLOWDOWN * workMs;
    return SCRAPE_DEADLINE_MS - Math.min(reserveMs, MAX_RESERVE_MS);
  }

  /**
   * Measures the work from now until the event loop continues. That includes what the callers
   * of a read do with its result.
   */
  measureWorkInThisTurn(): void {
    const [startedAt, usageBefore] = [performance.now(), process.cpuUsage()];
    setImmediate(() => {
      const { user, system } = process.cpuUsage(usageBefore);
      // The CPU time includes other threads, which do not delay the response.
      const workMs = Math.min((user + system) / 1000, performance.now() - startedAt);
      this.#recentWorkMs.unshift(workMs);
      this.#recentWorkMs.splice(REMEMBERED_READ_COUNT);
    });
  }
}
