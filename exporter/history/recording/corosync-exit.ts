import { COROSYNC_PID_FILE, type CorosyncFileAccess } from '../../corosync/client.ts';
import type { CorosyncState } from '../../corosync/state.ts';
import { type TaskWithDeadline, TIMED_OUT, withDeadline } from '../../util/deadline.ts';

/** Calls to a Corosync that has died can occupy every thread of the pool. */
const FILE_TIMEOUT_MS = 100;

interface PidFile {
  readonly exists: boolean;
  /** In milliseconds since the epoch. NaN if the file does not exist. */
  readonly changedAt: number;
}

/**
 * Tells whether the local Corosync was stopped cleanly, which no other node can witness if all
 * stop together. Corosync removes its PID file as the last step of a clean exit, and leaves it
 * behind otherwise. A later Corosync takes the file over, so after its start, the file says
 * nothing about the one that last responded.
 */
export class CorosyncExitDetector {
  readonly #readChangeTime: TaskWithDeadline<number>;
  /** Whether the file was visible while Corosync ran. In a container, it may never be. */
  #hadPidFile: boolean | undefined;
  /** When Corosync last responded, in milliseconds since the epoch. */
  #respondedAt = Number.POSITIVE_INFINITY;
  /** Another Corosync has written the file since then. */
  #hasSuccessor = false;

  constructor(files: CorosyncFileAccess) {
    this.#readChangeTime = withDeadline(FILE_TIMEOUT_MS, () =>
      files.readChangeTime(COROSYNC_PID_FILE),
    );
  }

  /** Whether Corosync has run without a visible PID file. */
  get isExitHidden(): boolean {
    return this.#hadPidFile === false;
  }

  /** Resolves to whether Corosync is down after a clean exit. Call it on every read. */
  async hasStoppedCleanly({
    time,
    up,
    outage,
    offlineNode,
  }: Pick<CorosyncState, 'time' | 'up' | 'outage' | 'offlineNode'>): Promise<boolean> {
    if (up) {
      this.#respondedAt = time;
      this.#hasSuccessor = false;
      this.#hadPidFile ??= (await this.#readPidFile())?.exists;
      return false;
    }
    if (outage !== 'stopped' || !this.#hadPidFile) return false;
    const file = await this.#readPidFile();
    // A time in the future comes from a clock that has been corrected since.
    if (file && file.changedAt > this.#respondedAt && file.changedAt <= Date.now())
      this.#hasSuccessor = true;
    // A successor can also start and exit between two reads.
    if (this.#hasSuccessor || offlineNode?.ranUnobservedAt !== undefined) return false;
    return file?.exists === false;
  }

  async #readPidFile(): Promise<PidFile | undefined> {
    const changedAt = await this.#readChangeTime();
    return changedAt === TIMED_OUT
      ? undefined
      : { exists: !Number.isNaN(changedAt), changedAt };
  }
}
