import { readFileSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { CorosyncNetworkTrouble } from '../collectors/corosync/checks/link-quality.ts';
import { LOSS_RATIO_LOOKBACK_SECONDS } from '../collectors/corosync/links/quality/estimator.ts';
import {
  type ProblemWithDuration,
  parseAlertTimerFile,
  type SavedFailingCheckDuration,
  serializeAlertTimerFile,
} from '../formats/timer-file.ts';
import { getProblemKey, type Problem } from '../model/problem.ts';
import { log } from '../util/log.ts';
import { replaceFile } from '../util/replace-file.ts';

const SAVE_INTERVAL_SECONDS = 30;
/**
 * The greatest age of the alert timer file at which its timers are restored. It covers the
 * downtime of an update or a reboot.
 */
const MAX_DOWNTIME_SECONDS = 600;
/**
 * How long a problem must have lasted for its alert timer to be restored after a restart. A
 * problem that began later may have been caused by the restart itself.
 */
const MIN_RESTORED_SECONDS = 90;
/**
 * The time after the exporter's start within which a problem must be detected again for its
 * saved alert timer to continue.
 */
const RESTORE_WINDOW_SECONDS = 90;
/**
 * The size limit of the alert timer file. A larger file would not fit into the exporter's
 * heap.
 */
const MAX_FILE_BYTES = 8 * 1024 * 1024;

/** Whether a saved timer of this age continues after a restart. */
export const isOldEnoughToRestore = (activeSeconds: number): boolean =>
  activeSeconds > MIN_RESTORED_SECONDS;

/** Keeps the alert timers in the file `problems`, so that they survive a restart. */
export class AlertTimerStore {
  /** The IDs of the checks whose timers were in the file. */
  readonly savedCheckIds: ReadonlySet<string>;
  readonly #file: string;
  readonly #loadedAt = getSeconds();
  readonly #restored: Map<string, SavedFailingCheckDuration>;
  #nextSaveAt = SAVE_INTERVAL_SECONDS;
  #isWriting = false;
  #isFileEmpty = false;
  /** A restart would restore a fault that has ended, or miss one that has resumed. */
  #isFileMisleading = false;

  constructor(stateDirectory: string) {
    this.#file = join(stateDirectory, 'problems');
    const timers = readTimers(this.#file);
    this.savedCheckIds = new Set(timers.map(({ checkId }) => checkId));
    this.#restored = new Map(
      timers
        .filter(({ activeSeconds }) => isOldEnoughToRestore(activeSeconds))
        .map((timer) => [timer.key, timer]),
    );
  }

  /** Returns when a problem began, if it was already active before the restart. */
  findStartTime(problem: Problem): number | undefined {
    if (getSeconds() - this.#loadedAt > RESTORE_WINDOW_SECONDS) this.#restored.clear();
    const timer = this.#restored.get(getProblemKey(problem));
    if (timer === undefined) return undefined;
    // Time spent pending under a longer delay, as during planned work, does not count.
    const { activeSeconds, forSeconds } = timer;
    const continues = activeSeconds >= forSeconds || forSeconds <= problem.forSeconds;
    return continues ? this.#loadedAt - activeSeconds : undefined;
  }

  /**
   * Writes the timers in the background, every 30 seconds. `hasOldFaultChanged` brings that forward,
   * because a restart can follow right after a fault has ended or resumed.
   */
  save(
    listActive: () => readonly ProblemWithDuration[],
    hasOldFaultChanged = false,
  ): void {
    this.#isFileMisleading ||= hasOldFaultChanged;
    // A disk can hang, so only one write runs at a time.
    if (this.#isWriting) return;
    if (getSeconds() < this.#nextSaveAt && !this.#isFileMisleading) return;
    this.#isFileMisleading = false;
    const active = [...listActive(), ...this.#listUnmeasuredFaults()];
    // Running timers change with every write, and need a recent file to be restored. The age
    // of an empty file does not matter.
    if (active.length === 0 && this.#isFileEmpty) return;
    this.#isWriting = true;
    void replaceFile(this.#file, serializeAlertTimerFile(active))
      .then(() => {
        this.#isFileEmpty = active.length === 0;
      })
      // The event history is on the same disk, and already logs that it is unwritable.
      .catch(() => {})
      .finally(() => {
        this.#isWriting = false;
        this.#nextSaveAt = getSeconds() + SAVE_INTERVAL_SECONDS;
      });
  }

  /**
   * Passes an unstable link on to the next exporter until this one has measured it for long enough.
   * The timer is too young to be restored, so it raises no alert.
   */
  #listUnmeasuredFaults(): readonly ProblemWithDuration[] {
    const check = CorosyncNetworkTrouble.pair;
    const isUnmeasured =
      this.savedCheckIds.has(check.id) &&
      getSeconds() - this.#loadedAt < LOSS_RATIO_LOOKBACK_SECONDS;
    return isUnmeasured
      ? [{ problem: { check, labels: {}, forSeconds: Infinity }, activeSeconds: 0 }]
      : [];
  }
}

const getSeconds = (): number => performance.now() / 1000;

function readTimers(file: string): readonly SavedFailingCheckDuration[] {
  try {
    const { mtimeMs, size } = statSync(file);
    if (Date.now() - mtimeMs >= MAX_DOWNTIME_SECONDS * 1000) return [];
    if (size > MAX_FILE_BYTES)
      return setAside(file, `larger than ${MAX_FILE_BYTES} bytes`);
    const text = readFileSync(file, 'utf8');
    try {
      return parseAlertTimerFile(text);
    } catch {
      return setAside(file, 'not a JSON array');
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
      log.warn('Cannot read the alert timers; alerts start as pending', {
        file,
        error: String(error),
      });
    return [];
  }
}

/** Renames a timer file that cannot be used, so that it can be examined. Returns no timers. */
function setAside(file: string, reason: string): readonly SavedFailingCheckDuration[] {
  const movedTo = `${file}.damaged`;
  renameSync(file, movedTo);
  log.warn('The alert timers are damaged; alerts start as pending', {
    reason,
    moved_to: movedTo,
  });
  return [];
}
