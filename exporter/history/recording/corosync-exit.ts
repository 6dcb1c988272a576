import { COROSYNC_PID_FILE, type CorosyncFileAccess } from '../../corosync/client.ts';
import type { LocalCorosyncSnapshot } from '../../corosync/state.ts';
import { type TaskWithDeadline, TIMED_OUT, withDeadline } from '../../util/deadline.ts';

/** Calls to a Corosync that has died can occupy every thread of the pool. */
const FILE_TIMEOUT_MS = 100;

interface PidFile {
  /** Differs from that of an earlier file with the same path. Undefined if the file does not exist. */
  readonly id: string | undefined;
  readonly changedAt: number;
}

/**
 * Tells whether the local Corosync was stopped cleanly, which no other node can witness if all
 * stop together. Corosync removes its PID file as the last step of a clean exit, so its successor
 * creates a new one. After a crash, the successor overwrites the old file instead.
 */
export class CorosyncExitDetector {
  readonly #readFile: TaskWithDeadline<PidFile>;
  /** The file of the Corosync that the history last recorded. In a container, it has no `id`. */
  #ownFile: PidFile | undefined;
  /** Another Corosync has used that file, so its removal says nothing about the first one. */
  #hasSuccessor = false;

  constructor(files: CorosyncFileAccess) {
    this.#readFile = withDeadline(FILE_TIMEOUT_MS, async () => {
      const [id, changedAt] = await Promise.all([
        files.readFileId(COROSYNC_PID_FILE),
        files.readChangeTime(COROSYNC_PID_FILE),
      ]);
      return { id: Number.isNaN(changedAt) ? undefined : id, changedAt };
    });
  }

  /** Whether Corosync has run without a visible PID file. */
  get isExitHidden(): boolean {
    return this.#ownFile !== undefined && this.#ownFile.id === undefined;
  }

  /** Resolves to whether Corosync is down after a clean exit. Call it on every read. */
  async hasStoppedCleanly({
    up,
    outage,
    offlineNode,
  }: Pick<LocalCorosyncSnapshot, 'up' | 'outage' | 'offlineNode'>): Promise<boolean> {
    if (up) this.#ownFile ??= await this.#readPidFile();
    if (up || outage !== 'stopped' || this.#ownFile?.id === undefined) return false;
    const file = await this.#readPidFile();
    // A successor can also start and exit between two reads.
    if (offlineNode?.ranUnobservedAt !== undefined) this.#hasSuccessor = true;
    return this.#wasRemoved(file);
  }

  /** Turns to the PID file of a new Corosync. Resolves to whether the previous one exited cleanly. */
  async handleRestart(): Promise<boolean> {
    const file = await this.#readPidFile();
    // The new one can have exited already.
    if (file?.id === undefined) {
      this.#hasSuccessor = true;
      return false;
    }
    const wasRemoved = this.#wasRemoved(file);
    this.#ownFile = file;
    this.#hasSuccessor = false;
    return wasRemoved;
  }

  #wasRemoved(file: PidFile | undefined): boolean {
    const own = this.#ownFile;
    if (file === undefined || own?.id === undefined) return false;
    if (file.id !== own.id) return !this.#hasSuccessor;
    this.#hasSuccessor ||= file.changedAt !== own.changedAt;
    return false;
  }

  async #readPidFile(): Promise<PidFile | undefined> {
    const file = await this.#readFile();
    return file === TIMED_OUT ? undefined : file;
  }
}
