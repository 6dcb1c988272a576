import { log } from '../util/log.ts';

/** Logs when a collector starts to fail and when it recovers, instead of on every scrape. */
export class CollectorErrorLog {
  readonly #failing = new Set<string>();

  /** Logs an exception or its message, unless the collector is known to be failing. */
  logFailure(collector: string, error: unknown): void {
    if (this.#failing.has(collector)) return;
    this.#failing.add(collector);
    const stack = error instanceof Error ? error.stack : undefined;
    log.error('Collector failed', { collector, error: stack ?? String(error) });
  }

  /**
   * Logs which collectors have started to fail and which have recovered. `errors` has the
   * error of each collector that fails now, by its name.
   */
  update(errors: Readonly<Record<string, string>>): void {
    for (const [collector, error] of Object.entries(errors))
      this.logFailure(collector, error);
    for (const collector of this.#failing) {
      if (collector in errors) continue;
      this.#failing.delete(collector);
      log.info('Collector recovered', { collector });
    }
  }
}
