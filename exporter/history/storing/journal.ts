import { log } from '../../util/log.ts';
import { replaceFile, writeAndSync } from '../../util/replace-file.ts';

/** The file is rewritten after this many characters have been appended. */
const REWRITE_THRESHOLD = 512 * 1024;
/** How long a write may take before the disk counts as hanging. */
const MAX_WRITE_MS = 30_000;
/** The pause before a failed read or write of the history is repeated. */
export const RETRY_INTERVAL_MS = 30_000;

/**
 * An append-only file that is synced after every write, so that its contents survive a
 * reset of the node. It is compacted by rewriting it from time to time.
 */
export class DurableAppendOnlyFile {
  readonly #path: string;
  readonly #getFullText: () => string;
  #pendingWrite: Promise<void> | undefined;
  #queuedText = '';
  #isDirty = false;
  /** Characters that can be appended before a rewrite. The first write is a rewrite. */
  #appendBudget = 0;
  #lastError: string | undefined;
  #writeStartedAt = 0;
  #retryTimer: NodeJS.Timeout | undefined;

  /**
   * Creates a writer for the file at `path`. `getFullText` must return the complete contents,
   * and is called whenever the file is rewritten.
   */
  constructor(path: string, getFullText: () => string) {
    this.#path = path;
    this.#getFullText = getFullText;
  }

  /** Resolves when all queued writes have finished; undefined if there are none. */
  get pendingWrite(): Promise<void> | undefined {
    return this.#pendingWrite;
  }

  /** Why the file is not up to date, if the last write has failed or the current one hangs. */
  get error(): string | undefined {
    const isHanging =
      this.#pendingWrite && performance.now() - this.#writeStartedAt > MAX_WRITE_MS;
    const reason = isHanging ? 'the disk is not responding' : this.#lastError;
    return reason && `cannot write ${this.#path}: ${reason}`;
  }

  /** Appends text in the background. A failure is logged, not thrown. */
  append(text: string): void {
    this.#appendBudget -= text.length;
    // A rewrite needs no queue, which therefore stays small while the disk hangs.
    this.#queuedText = this.#appendBudget > 0 ? this.#queuedText + text : '';
    this.#startWriting();
  }

  /** Schedules a full rewrite of the file. Call it after changing or deleting records. */
  scheduleRewrite(): void {
    this.#appendBudget = 0;
    this.#startWriting();
  }

  #startWriting(): void {
    this.#isDirty = true;
    this.#pendingWrite ??= this.#flush();
  }

  async #flush(): Promise<void> {
    while (this.#isDirty) {
      const text = this.#queuedText;
      this.#queuedText = '';
      this.#isDirty = false;
      this.#writeStartedAt = performance.now();
      clearTimeout(this.#retryTimer);
      try {
        if (this.#appendBudget > 0) await writeAndSync(this.#path, 'a', text);
        else await this.#rewrite();
        this.#lastError = undefined;
      } catch (error) {
        if (this.#lastError === undefined)
          log.warn(
            'Cannot write the event history; new events will be lost on restart',
            {
              error: (error as Error).message,
            },
          );
        this.#lastError = (error as Error).message;
        // The next write is a rewrite, which includes the text that was lost here.
        this.#appendBudget = 0;
        this.#retryTimer = setTimeout(
          () => this.#startWriting(),
          RETRY_INTERVAL_MS,
        ).unref();
      }
    }
    this.#pendingWrite = undefined;
  }

  #rewrite(): Promise<void> {
    this.#appendBudget = REWRITE_THRESHOLD;
    return replaceFile(this.#path, this.#getFullText());
  }
}
