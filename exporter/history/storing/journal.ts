import { open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';
import { log } from '../../util/log.ts';

/** The file is rewritten after this many characters have been appended. */
const REWRITE_THRESHOLD = 512 * 1024;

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
  #isFailing = false;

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

  /** Appends text in the background. A failure is logged, not thrown. */
  append(text: string): void {
    this.#queuedText += text;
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
      this.#appendBudget -= text.length;
      try {
        if (this.#appendBudget > 0) await writeAndSync(this.#path, 'a', text);
        else await this.#rewrite();
        this.#isFailing = false;
      } catch (error) {
        if (!this.#isFailing)
          log.warn(
            'Cannot write the event history; new events will be lost on restart',
            {
              error: (error as Error).message,
            },
          );
        this.#isFailing = true;
        // The next write is a rewrite, which includes the text that was lost here.
        this.#appendBudget = 0;
      }
    }
    this.#pendingWrite = undefined;
  }

  async #rewrite(): Promise<void> {
    const temporaryPath = `${this.#path}.new`;
    this.#appendBudget = REWRITE_THRESHOLD;
    await writeAndSync(temporaryPath, 'w', this.#getFullText());
    await rename(temporaryPath, this.#path);
    // The rename is durable only after the directory has been synced.
    await writeAndSync(dirname(this.#path), 'r');
  }
}

async function writeAndSync(path: string, flags: string, text?: string): Promise<void> {
  const file = await open(path, flags, 0o640);
  try {
    if (text) await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
}
