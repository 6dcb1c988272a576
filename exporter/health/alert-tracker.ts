import { type Alert, getProblemKey, type Problem } from '../model/problem.ts';
import { memoizeByObjectIdentity } from '../util/memoize.ts';
import { dropProblemsBeyondAlertLimit } from './alert-limit.ts';
import type { AlertTimerStore } from './alert-store.ts';
import type { HealthCheckResults } from './evaluate.ts';
import { getDisplayedFiringSeverity, sortBySeverity } from './severity.ts';

/**
 * How long a health check must pass before its alert timer is discarded. A shorter recovery
 * keeps the timer, so flapping cannot hide a fault.
 */
const FLAP_WINDOW_SECONDS = 90;
/**
 * The longest time that an alert remains pending or firing while its health check cannot be
 * evaluated, or is inhibited by another one.
 */
const MAX_HOLD_SECONDS = 300;
/** How long after the end of an alert another can take over. Its inputs can arrive a read later. */
const TAKEOVER_SECONDS = 45;
/** The reboot lock expires on the monotonic clock, which can drift from its displayed time. */
const DEFERRAL_TOLERANCE_MS = 5_000;

/**
 * Tracks how long one problem has lasted, to decide when its alert fires. Times are in
 * seconds on the monotonic clock.
 */
interface Timer {
  /** The problem, as the health check last reported it. */
  readonly problem: Problem;
  readonly firstFailedAt: number;
  readonly lastFailedAt: number;
  /**
   * When the health check was last seen failing, or could not be evaluated. The timer is
   * discarded one flap window after this time.
   */
  readonly lastActiveAt: number;
  /** The check has passed since it last failed, or the problem has got another delay and timer. */
  readonly isResolved: boolean;
  /** The check has passed since it last failed. */
  readonly hasPassed: boolean;
  /** The alert waits for the end of a planned absence. One that was firing before does not. */
  readonly isDeferred: boolean;
  /** The alert continues one that was firing, so it fires whatever its delay is now. */
  readonly skipsDelay: boolean;
}

/**
 * Tracks how long each problem has lasted. A problem is a pending alert until its delay has
 * elapsed, and a firing alert after that. It resolves as soon as its check passes.
 */
export class AlertTracker {
  readonly #store: AlertTimerStore | undefined;
  readonly #timers = new Map<string, Timer>();

  /**
   * Creates a tracker. With a `store`, the time that each problem has lasted survives a
   * restart of the exporter.
   */
  constructor(store?: AlertTimerStore) {
    this.#store = store;
  }

  /** Advances the timers, and returns the pending and firing alerts, the most severe first. */
  update({
    problems,
    isUnknown,
  }: Pick<HealthCheckResults, 'problems' | 'isUnknown'>): Alert[] {
    const now = performance.now() / 1000;
    this.#expireTimers(now);
    const failing = this.#recordFailures(dropProblemsBeyondAlertLimit(problems), now);
    const held = this.#holdOrResolve(failing, isUnknown, now);
    this.#store?.save(() =>
      Array.from(this.#timers.values(), ({ problem, firstFailedAt }) => ({
        problem,
        activeSeconds: now - firstFailedAt,
      })),
    );
    return sortBySeverity([
      ...Array.from(failing.values(), (timer) => toAlert(timer, now, false)),
      ...held.map((timer) => toAlert(timer, now, true)),
    ]);
  }

  #expireTimers(now: number): void {
    for (const [key, timer] of this.#timers)
      if (
        now - timer.lastActiveAt > getFlapWindowSeconds(timer) ||
        now - timer.lastFailedAt > MAX_HOLD_SECONDS
      )
        this.#timers.delete(key);
  }

  /** Starts or continues the timers of the failing checks, and returns them by their key. */
  #recordFailures(
    problems: readonly Problem[],
    now: number,
  ): ReadonlyMap<string, Timer> {
    const failing = new Map<string, Timer>();
    let byProblem: ReadonlyMap<string, Timer> | undefined;
    const findPredecessor = (problem: Problem): Timer | undefined => {
      byProblem ??= this.#mapActiveTimersByProblem();
      return byProblem.get(getProblemKey(problem));
    };
    const findInheritedStart = (problem: Problem): number | undefined => {
      const previous = findPredecessor(problem);
      if (previous === undefined) return this.#store?.findStartTime(problem);
      const continues =
        isFiring(previous) || previous.problem.forSeconds <= problem.forSeconds;
      return continues ? previous.firstFailedAt : undefined;
    };
    for (const problem of problems) {
      if (problem.forSeconds === Infinity) continue;
      const key = getTimerKey(problem);
      if (failing.has(key)) continue;
      const timer = this.#timers.get(key);
      const previous =
        timer?.isResolved === false ? timer : (findPredecessor(problem) ?? timer);
      const start = timer ? getResumedStart(timer, now) : findInheritedStart(problem);
      const restarts = previous && hasDeferralEndedEarly(previous, problem);
      const wasFiring =
        previous !== undefined && !previous.isResolved && isFiring(previous);
      failing.set(key, {
        problem,
        firstFailedAt: restarts ? now : (start ?? now),
        lastFailedAt: now,
        lastActiveAt: now,
        isResolved: false,
        hasPassed: false,
        isDeferred: problem.deferredUntil !== undefined && !wasFiring,
        skipsDelay: wasFiring || this.#takesOver(problem, now),
      });
    }
    for (const [key, timer] of failing) this.#timers.set(key, timer);
    return failing;
  }

  /** Whether a problem with its default delay replaces an alert that has just been firing. */
  #takesOver({ check, forSeconds }: Problem, now: number): boolean {
    if (check.takesOverFrom === undefined || forSeconds !== check.forSeconds)
      return false;
    return [...this.#timers.values()].some(
      (timer) =>
        timer.problem.check.id === check.takesOverFrom &&
        now - timer.lastActiveAt <= TAKEOVER_SECONDS &&
        isFiring(timer),
    );
  }

  #mapActiveTimersByProblem(): ReadonlyMap<string, Timer> {
    const active = [...this.#timers.values()].filter(({ isResolved }) => !isResolved);
    return new Map(active.map((timer) => [getProblemKey(timer.problem), timer]));
  }

  /**
   * Marks the alert timers whose health check now passes as resolved. Returns the timers
   * whose alert stays pending or firing because the check cannot be evaluated or is
   * inhibited.
   */
  #holdOrResolve(
    failing: ReadonlyMap<string, Timer>,
    isUnknown: HealthCheckResults['isUnknown'],
    now: number,
  ): readonly Timer[] {
    const held: Timer[] = [];
    let failingKeys: ReadonlySet<string> | undefined;
    for (const [key, timer] of this.#timers) {
      if (failing.has(key) || timer.hasPassed) continue;
      const { problem } = timer;
      // A problem that still fails, under another delay, has a new timer.
      failingKeys ??= new Set(
        Array.from(failing.values(), (each) => getProblemKey(each.problem)),
      );
      const isFailing = failingKeys.has(getProblemKey(problem));
      const hasPassed = !isFailing && !isUnknown(problem);
      const isHeld = !isFailing && !hasPassed && !timer.isResolved;
      if (problem.check.ignoresFlapping && !(isHeld && isFiring(timer))) {
        this.#timers.delete(key);
      } else if (isHeld) {
        this.#timers.set(key, { ...timer, lastActiveAt: now });
        held.push(timer);
      } else {
        this.#timers.set(key, { ...timer, isResolved: true, hasPassed });
      }
    }
    return held;
  }
}

/**
 * Whether a problem has lasted for its alert delay, so that its alert fires. The time is
 * measured up to the last observed failure, so an alert cannot start firing while its check
 * cannot be evaluated or is inhibited.
 */
const isFiring = ({
  problem,
  firstFailedAt,
  lastFailedAt,
  isDeferred,
  skipsDelay,
}: Timer): boolean =>
  !isDeferred && (skipsDelay || lastFailedAt - firstFailedAt >= problem.forSeconds);

/** Returns how long a timer is kept after its check last failed, or could not be evaluated. */
const getFlapWindowSeconds = (timer: Timer): number =>
  timer.hasPassed && !isFiring(timer)
    ? (timer.problem.check.pendingFlapWindowSeconds ?? FLAP_WINDOW_SECONDS)
    : FLAP_WINDOW_SECONDS;

/**
 * Whether a problem has outlived a planned absence that ended in time. It then gets its whole
 * delay, as for the resynchronization of a replica after a reboot.
 */
const hasDeferralEndedEarly = (
  { isDeferred, isResolved, problem: { deferredUntil = 0 } }: Timer,
  problem: Problem,
): boolean =>
  isDeferred &&
  problem.deferredUntil === undefined &&
  (isResolved || Date.now() < deferredUntil - DEFERRAL_TOLERANCE_MS);

/**
 * Returns the start time for an alert timer whose check is failing again. If the alert is
 * still pending, and the check had no result for longer than `FLAP_WINDOW_SECONDS`, the start
 * moves forward so that this gap does not count towards the alert delay.
 */
function getResumedStart(timer: Timer, now: number): number {
  const gapSeconds = now - timer.lastFailedAt;
  const wasPaused = !isFiring(timer) && gapSeconds > FLAP_WINDOW_SECONDS;
  return timer.firstFailedAt + (wasPaused ? gapSeconds : 0);
}

/**
 * Returns the key of a problem's alert timer. It includes the alert delay, so time spent
 * pending under a long delay does not count towards a short one. After planned work,
 * Pacemaker thus gets the full delay to move the resources back.
 */
const getTimerKey = memoizeByObjectIdentity((problem: Problem): string =>
  [getProblemKey(problem), problem.forSeconds].join('\0'),
);

function toAlert(timer: Timer, now: number, isHeld: boolean): Alert {
  const { problem, firstFailedAt } = timer;
  const state = isFiring(timer) ? 'firing' : 'pending';
  return {
    ...problem,
    severity:
      state === 'firing' ? getDisplayedFiringSeverity(problem.check) : problem.severity,
    state,
    activeSeconds: now - firstFailedAt,
    isHeld,
  };
}
