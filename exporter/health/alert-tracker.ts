import { type Alert, getProblemKey, type Problem } from '../model/problem.ts';
import type { AlertStore } from './alert-store.ts';
import type { Evaluation } from './evaluate.ts';
import { getFiringSeverity, sortBySeverity } from './severity.ts';

/** A timer survives while its check passes for this long, so flapping cannot hide a fault. */
const FLAP_WINDOW_SECONDS = 90;
/** An alert keeps its state for this long while its check is unknown or inhibited. */
const MAX_HOLD_SECONDS = 300;

/** The timer of one problem. Times are in seconds on the monotonic clock. */
interface Timer {
  /** The last failing result. */
  readonly problem: Problem;
  readonly firstFailedAt: number;
  readonly lastFailedAt: number;
  /** When the check was last seen failing or unknown. The flap window starts here. */
  readonly lastActiveAt: number;
  /** The check has passed since it last failed. */
  readonly isResolved: boolean;
}

/**
 * Tracks how long each problem has lasted. A problem is a pending alert until its delay has
 * elapsed, and a firing alert after that. It resolves as soon as its check passes.
 */
export class AlertTracker {
  readonly #store: AlertStore | undefined;
  readonly #timers = new Map<string, Timer>();

  /** With a store, timers survive a restart of the exporter. */
  constructor(store?: AlertStore) {
    this.#store = store;
  }

  /** Advances the timers, and returns the pending and firing alerts, the most severe first. */
  update({ problems, isUnknown }: Pick<Evaluation, 'problems' | 'isUnknown'>): Alert[] {
    const now = performance.now() / 1000;
    this.#expireTimers(now);
    const failing = new Map<string, Timer>();
    for (const problem of problems) {
      const key = getTimerKey(problem);
      if (problem.forSeconds !== Infinity && !failing.has(key))
        failing.set(key, this.#recordFailure(key, problem, now));
    }
    const alerts = Array.from(failing.values(), (timer) => toAlert(timer, now, false));
    let failingKeys: ReadonlySet<string> | undefined;
    for (const [key, timer] of this.#timers) {
      if (failing.has(key) || timer.isResolved) continue;
      // A problem that still fails, under another delay, has a new timer.
      failingKeys ??= new Set(problems.map(getProblemKey));
      const isHeld =
        !failingKeys.has(getProblemKey(timer.problem)) && isUnknown(timer.problem);
      if (isHeld) {
        this.#timers.set(key, { ...timer, lastActiveAt: now });
        alerts.push(toAlert(timer, now, true));
      } else if (timer.problem.check.ignoresFlapping) this.#timers.delete(key);
      else this.#timers.set(key, { ...timer, isResolved: true });
    }
    this.#store?.save(() =>
      Array.from(this.#timers.values(), ({ problem, firstFailedAt }) => ({
        problem,
        activeSeconds: now - firstFailedAt,
      })),
    );
    return sortBySeverity(alerts);
  }

  #expireTimers(now: number): void {
    for (const [key, { lastActiveAt, lastFailedAt }] of this.#timers)
      if (
        now - lastActiveAt > FLAP_WINDOW_SECONDS ||
        now - lastFailedAt > MAX_HOLD_SECONDS
      )
        this.#timers.delete(key);
  }

  #recordFailure(key: string, problem: Problem, now: number): Timer {
    const firstFailedAt =
      this.#timers.get(key)?.firstFailedAt ??
      this.#store?.findStartTime(problem) ??
      now;
    const timer = {
      problem,
      firstFailedAt,
      lastFailedAt: now,
      lastActiveAt: now,
      isResolved: false,
    };
    this.#timers.set(key, timer);
    return timer;
  }
}

/**
 * The delay is part of the key, so time spent under a long delay does not count towards a
 * short one. After planned work, Pacemaker gets the full delay to move everything back.
 */
const getTimerKey = (problem: Problem): string =>
  `${getProblemKey(problem)}\0${problem.forSeconds}`;

function toAlert(timer: Timer, now: number, isHeld: boolean): Alert {
  const { problem, firstFailedAt, lastFailedAt } = timer;
  // Measured to the last failure, so that a held alert cannot start firing.
  const isFiring = lastFailedAt - firstFailedAt >= problem.forSeconds;
  return {
    ...problem,
    severity: isFiring ? getFiringSeverity(problem.check) : problem.severity,
    state: isFiring ? 'firing' : 'pending',
    activeSeconds: now - firstFailedAt,
    isHeld,
  };
}
