import { readFileSync, statSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import {
  type BootIdAndUptime,
  decodeLockFile,
  decodeOwnRemainingMs,
  encodeLockFile,
} from '../../formats/lock-file.ts';
import type { ActiveAndReleasedLockClaims } from '../../formats/lock-messages.ts';
import { log } from '../../util/log.ts';

/** Keeps what an exporter knows about the reboot lock across its restarts. */
export interface RebootLockStore {
  /**
   * After `load()`: when the lock that this node held before its reboot expires, in milliseconds
   * since the epoch. It only defers alerts.
   */
  readonly approvedUntil?: number | undefined;
  /** Returns the state that was saved before the restart, without the time that has passed. */
  load(): ActiveAndReleasedLockClaims | undefined;
  /** Saves the state that `getState` returns when the write begins. It never rejects. */
  save(getState: () => ActiveAndReleasedLockClaims): Promise<void>;
}

/**
 * Keeps the state of the reboot lock in the file `reboot-lock`, which
 * docs/development/formats/reboot-lock-file.md describes.
 */
export class RebootLockFileStore implements RebootLockStore {
  approvedUntil: number | undefined;
  readonly #file: string;
  readonly #bootId: string;
  /** The last write that was requested. A disk can hang, so only one runs at a time. */
  #lastWrite: Promise<void> = Promise.resolve();
  #isWriteQueued = false;

  /** Creates the store. `bootId` is this node's boot ID, as its peer report has it. */
  constructor(stateDirectory: string, bootId: string) {
    this.#file = join(stateDirectory, 'reboot-lock');
    this.#bootId = bootId;
  }

  load(): ActiveAndReleasedLockClaims | undefined {
    try {
      const text = readFileSync(this.#file, 'utf8');
      const remainingMs = decodeOwnRemainingMs(text, this.#bootId);
      if (remainingMs !== undefined)
        this.approvedUntil = statSync(this.#file).mtimeMs + remainingMs;
      return decodeLockFile(text, this.#readNow());
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        log.warn('Cannot read the reboot lock; only other exporters can restore it', {
          file: this.#file,
          error: String(error),
        });
      return undefined;
    }
  }

  save(getState: () => ActiveAndReleasedLockClaims): Promise<void> {
    if (this.#isWriteQueued) return this.#lastWrite;
    this.#isWriteQueued = true;
    this.#lastWrite = this.#lastWrite.then(() => {
      this.#isWriteQueued = false;
      return this.#write(getState());
    });
    return this.#lastWrite;
  }

  #readNow(): BootIdAndUptime {
    return { bootId: this.#bootId, uptimeMs: Math.round(uptime() * 1000) };
  }

  async #write(state: ActiveAndReleasedLockClaims): Promise<void> {
    try {
      // A sync would delay the reply. The page cache survives SIGKILL, and the peers survive a crash.
      await writeFile(`${this.#file}.new`, encodeLockFile(state, this.#readNow()), {
        mode: 0o640,
      });
      await rename(`${this.#file}.new`, this.#file);
    } catch {
      // The event history is on the same disk, and already logs that it is unwritable.
    }
  }
}
