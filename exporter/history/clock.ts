import { readFileSync } from 'node:fs';
import { uptime } from 'node:os';

/**
 * The name of this boot. Nothing that a node says about an earlier one changes any
 * more.
 */
export const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').slice(
  0,
  8,
);

/**
 * A clock without a battery is wrong until the network sets it. Later, it can be set
 * forward because the machine was paused.
 */
const WRONG_FOR = 3600;
const TOLERANCE = 1_000;

/** When the clock that only counts was at 0. */
const origin = () => Date.now() - performance.now();

export class Clock {
  #origin = origin();
  /** The sum of all later steps, and when the last one forward was. */
  #steps = 0;
  #forwardAt = 0;
  readonly #ended: number;

  /** `ended`: when an earlier boot ended. A clock that is behind that is wrong. */
  constructor(ended = 0) {
    this.#ended = ended;
  }

  /**
   * By how much the clock was wrong, and since when, if somebody has corrected it since
   * the last call; else 0.
   */
  correction(): readonly [step: number, since: number] {
    const step = origin() - this.#origin;
    if (Math.abs(step) < TOLERANCE) return [0, 0];
    this.#origin += step;
    const isNew = uptime() < WRONG_FOR;
    if (isNew || Date.now() - step < this.#ended) return [step, 0];
    const before = this.#steps;
    this.#steps += step;
    if (step > 0) this.#forwardAt = Date.now();
    // A step forward was a mistake if it is taken back.
    if (before > 0 && step < 0) return [step, this.#forwardAt];
    // No pause sets it back, so it was ahead.
    return [Math.min(0, this.#steps) - Math.min(0, before), 0];
  }
}
