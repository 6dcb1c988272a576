import { readFileSync } from 'node:fs';
import { uptime } from 'node:os';

/** The kernel's boot ID, in the form that `journalctl --boot` takes. */
export const journalBootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8')
  .trim()
  .replaceAll('-', '');

/**
 * The first eight characters of the kernel's boot ID. Membership records that a node made in
 * an earlier boot are final: the node no longer updates them.
 */
export const bootId = journalBootId.slice(0, 8);

/**
 * The uptime below which any step of the wall clock is taken as a correction, because a clock
 * without a battery is wrong after a boot until NTP sets it. A later step forward may only
 * mean that the machine was paused.
 */
const SETTLING_SECONDS = 3600;
/** The smallest jump of the wall clock that counts as a step. */
export const MIN_STEP_MS = 1_000;

/** A step of the wall clock which shows that earlier timestamps were wrong. */
export interface WallClockStep {
  /** The amount to add to the affected timestamps. */
  readonly stepMs: number;
  /**
   * The earliest timestamp to which the clock correction applies, in milliseconds since the
   * epoch.
   */
  readonly since: number;
}

/**
 * Returns the wall-clock time at which the monotonic clock was zero. The result changes
 * whenever the wall clock is stepped.
 */
export const getMonotonicOrigin = (): number => Date.now() - performance.now();

/** Counts the steps of the wall clock. After one, the peers must measure the clock again. */
export class ClockStepCounter {
  #origin = getMonotonicOrigin();
  #steps = 0;

  get steps(): number {
    const origin = getMonotonicOrigin();
    if (Math.abs(origin - this.#origin) >= MIN_STEP_MS) {
      this.#origin = origin;
      this.#steps += 1;
    }
    return this.#steps;
  }
}

/** Detects steps of the wall clock by comparing it with the monotonic clock. */
export class ClockStepDetector {
  readonly #previousBootEndedAt: number;
  #origin = getMonotonicOrigin();
  /** The sum of the wall-clock steps since the machine's uptime passed `SETTLING_SECONDS`. */
  #totalStepMs = 0;
  #lastForwardStepAt = 0;

  /**
   * Creates a detector. `previousBootEndedAt` is the last timestamp of the previous boot: a
   * wall clock that is behind it is known to be wrong.
   */
  constructor(previousBootEndedAt = 0) {
    this.#previousBootEndedAt = previousBootEndedAt;
  }

  /** Returns the correction that was made to the clock since the last call, if any. */
  detectCorrection(): WallClockStep | undefined {
    const stepMs = getMonotonicOrigin() - this.#origin;
    if (Math.abs(stepMs) < MIN_STEP_MS) return undefined;
    this.#origin += stepMs;
    if (uptime() < SETTLING_SECONDS || Date.now() - stepMs < this.#previousBootEndedAt)
      return { stepMs, since: 0 };

    const previousTotalMs = this.#totalStepMs;
    this.#totalStepMs += stepMs;
    if (stepMs > 0) this.#lastForwardStepAt = Date.now();
    // A forward step that is taken back was a mistake.
    if (previousTotalMs > 0 && stepMs < 0)
      return { stepMs, since: this.#lastForwardStepAt };
    // Pausing a machine never sets its clock back, so a net backward step is a correction.
    const netStepMs = Math.min(0, this.#totalStepMs) - Math.min(0, previousTotalMs);
    return netStepMs === 0 ? undefined : { stepMs: netStepMs, since: 0 };
  }
}
