import { type FSWatcher, watch } from 'node:fs';

/** A smaller file is processed in a few milliseconds, so watching it would only add wakeups. */
const MIN_WATCHED_BYTES = 64 * 1024;
/** The time that a helper gets to finish writing after the first change. */
const SETTLE_MS = 250;

/**
 * Notices when a helper rewrites a large status file, so that a reader can do its expensive
 * work before the next scrape instead of during it.
 */
export class LargeStatusFileWatcher {
  readonly #path: string;
  readonly #onRewritten: () => void;
  #watcher: FSWatcher | undefined;

  /** Creates an inactive watcher. Exceptions of `onRewritten` are ignored. */
  constructor(path: string, onRewritten: () => void) {
    this.#path = path;
    this.#onRewritten = onRewritten;
  }

  /**
   * Arranges one call of `onRewritten` after the next change, if a file of this size is large.
   * Call it at each read: a restarted helper has a new file, which needs a new watch.
   */
  watchOnceIfLarge(sizeBytes: number): void {
    if (sizeBytes < MIN_WATCHED_BYTES || this.#watcher) return;
    try {
      this.#watcher = watch(this.#path, { persistent: false }, () => {
        this.#stop();
        setTimeout(() => this.#notify(), SETTLE_MS).unref();
      }).on('error', () => this.#stop());
    } catch {
      // The file is gone, or the system's limit on watches is reached. Scrapes do the work.
    }
  }

  #stop(): void {
    this.#watcher?.close();
    this.#watcher = undefined;
  }

  #notify(): void {
    try {
      this.#onRewritten();
    } catch {
      // The next read repeats the work, and reports the exception as a failed collector.
    }
  }
}
