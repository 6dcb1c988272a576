import { readFileSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import { uptime } from 'node:os';
import { join } from 'node:path';
import {
  type ActiveAndReleasedLockClaims,
  decodeLockGroupMessage,
} from '../../formats/lock-messages.ts';
import { log } from '../../util/log.ts';
import { parseJsonObject } from '../../util/validate.ts';

/** Keeps what an exporter knows about the reboot lock across its restarts. */
export interface RebootLockStore {
  /** Returns the state that was saved before the restart, without the time that has passed. */
  load(): ActiveAndReleasedLockClaims | undefined;
  /** Saves the state that `getState` returns when the write begins. It never rejects. */
  save(getState: () => ActiveAndReleasedLockClaims): Promise<void>;
}

/**
 * Keeps the state of the reboot lock in the file `reboot-lock`, which
 * docs/formats/reboot-lock-file.md describes.
 */
export class RebootLockFileStore implements RebootLockStore {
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
      return this.#parse(readFileSync(this.#file, 'utf8'));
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

  #parse(text: string): ActiveAndReleasedLockClaims {
    const state = decodeLockGroupMessage(text);
    const { bootId, uptimeMs } = parseJsonObject(text);
    if (state?.kind !== 'handover' || typeof uptimeMs !== 'number')
      throw new Error('invalid content');
    // The wall clock can be wrong after a boot, so the downtime does not count. The lock
    // then expires late, but never early.
    const hasRebooted = bootId !== this.#bootId;
    const elapsedMs = Math.max(0, readUptimeMs() - (hasRebooted ? 0 : uptimeMs));
    const claims = state.claims
      // This node's own claim has ended with its reboot.
      .filter((claim) => !hasRebooted || claim.bootId !== bootId)
      .map((claim) => ({ ...claim, remainingMs: claim.remainingMs - elapsedMs }))
      .filter(({ remainingMs }) => remainingMs > 0);
    return { claims, releasedIds: state.releasedIds };
  }

  async #write({
    claims,
    releasedIds: released,
  }: ActiveAndReleasedLockClaims): Promise<void> {
    const content = {
      bootId: this.#bootId,
      uptimeMs: readUptimeMs(),
      claims,
      released,
    };
    try {
      await writeFile(`${this.#file}.new`, JSON.stringify(content));
      await rename(`${this.#file}.new`, this.#file);
    } catch {
      // The event history is on the same disk, and already logs that it is unwritable.
    }
  }
}

const readUptimeMs = (): number => Math.round(uptime() * 1000);
