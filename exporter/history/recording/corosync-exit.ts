import { COROSYNC_PID_FILE, type CorosyncFileAccess } from '../../corosync/client.ts';
import type { CorosyncState } from '../../corosync/state.ts';
import { type TaskWithDeadline, TIMED_OUT, withDeadline } from '../../util/deadline.ts';

/** Calls to a Corosync that has died can occupy every thread of the pool. */
const FILE_TIMEOUT_MS = 100;

/**
 * Tells whether the local Corosync was stopped cleanly, which no other node can witness if all
 * stop together. Corosync removes its PID file as the last step of a clean exit, and leaves it
 * behind otherwise.
 */
export class CorosyncExitDetector {
  readonly #readChangeTime: TaskWithDeadline<number>;
  /** Whether the file was visible while Corosync ran. In a container, it may never be. */
  #hadPidFile: boolean | undefined;

  constructor(files: CorosyncFileAccess) {
    this.#readChangeTime = withDeadline(FILE_TIMEOUT_MS, () =>
      files.readChangeTime(COROSYNC_PID_FILE),
    );
  }

  /** Resolves to whether Corosync is down after a clean exit. Call it on every read. */
  async hasStoppedCleanly({
    up,
    outage,
  }: Pick<CorosyncState, 'up' | 'outage'>): Promise<boolean> {
    if (up) this.#hadPidFile ??= await this.#hasPidFile();
    if (up || outage !== 'stopped' || !this.#hadPidFile) return false;
    return (await this.#hasPidFile()) === false;
  }

  async #hasPidFile(): Promise<boolean | undefined> {
    const time = await this.#readChangeTime();
    return time === TIMED_OUT ? undefined : !Number.isNaN(time);
  }
}
