/** The result of a task that has not finished by its deadline. */
export const TIMED_OUT = Symbol('timed out');

/**
 * Starts a task, or joins the run in progress. `until` is an additional deadline for this
 * caller, on the clock of `performance.now()`.
 */
export type TaskWithDeadline<T> = (until?: number) => Promise<T | typeof TIMED_OUT>;

/** Like `TaskWithDeadline`, but the run starts no earlier than `since`. */
export type FreshTask<T> = (
  since: number,
  until?: number,
) => Promise<T | typeof TIMED_OUT>;

/**
 * Limits the wait for a task that hangs while Corosync is frozen. Callers share the run in
 * progress, and get `TIMED_OUT` once it has taken `timeoutMs`. The task is not cancelled,
 * so only the first caller waits for the whole timeout.
 */
export function withDeadline<T>(
  timeoutMs: number,
  task: () => Promise<T>,
): TaskWithDeadline<T> {
  let running: { readonly startedAt: number; readonly result: Promise<T> } | undefined;
  return async (until = Number.POSITIVE_INFINITY) => {
    running ??= {
      startedAt: performance.now(),
      result: task().finally(() => {
        running = undefined;
      }),
    };
    const { startedAt, result } = running;
    const deadline = Math.min(startedAt + timeoutMs, until);
    if (performance.now() < deadline) return waitUntil(deadline, result);
    // If this process was paused, the result may have arrived long ago, so the event loop
    // gets one turn. A callback on a run that never ends would leak memory.
    await new Promise((resolve) => setImmediate(resolve));
    return running?.result === result ? TIMED_OUT : result;
  };
}

/** Waits for a result until a time on the clock of `performance.now()`. */
export function waitUntil<T>(
  deadline: number,
  result: Promise<T>,
): Promise<T | typeof TIMED_OUT> {
  return new Promise((resolve, reject) => {
    // After a pause of this process, timers run before I/O that has long completed.
    // setImmediate() lets that result win.
    const timer = setTimeout(
      () => setImmediate(resolve, TIMED_OUT),
      Math.max(0, deadline - performance.now()),
    );
    result.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/**
 * Limits the wait for a shared task, with `limit`, and keeps a caller from getting the result
 * of a run that started before `since`. Such a caller waits for that run, and then for another.
 */
export function withFreshResult<T>(
  task: () => Promise<T>,
  limit: (task: () => Promise<T>) => TaskWithDeadline<T>,
): FreshTask<T> {
  let startedAt = Number.NEGATIVE_INFINITY;
  const run = limit(() => {
    startedAt = performance.now();
    return task();
  });
  return async (since, until) => {
    const result = run(until);
    return startedAt >= since || (await result) === TIMED_OUT ? result : run(until);
  };
}

/** How often `withTimeoutExcludingOwnDelay()` checks that this process is running. */
const TICK_MS = 50;
/** The most time that one tick counts for. A longer gap is this process's own delay. */
const MAX_COUNTED_TICK_MS = 100;

/**
 * Limits the wait for a task whose timeout is taken as evidence against another process. Time
 * in which this process was busy or not scheduled does not count, because it could neither
 * send a request nor see the response then. Callers share the run in progress, and do not wait
 * for a run that has already timed out.
 */
export function withTimeoutExcludingOwnDelay<T>(
  timeoutMs: number,
  task: () => Promise<T>,
): () => Promise<T | typeof TIMED_OUT> {
  let outcome: Promise<T | typeof TIMED_OUT> | undefined;
  const start = (): Promise<T | typeof TIMED_OUT> =>
    new Promise((resolve, reject) => {
      const result = task();
      let waitedMs = 0;
      let lastTickAt = performance.now();
      const timer = setInterval(() => {
        const now = performance.now();
        waitedMs += Math.min(now - lastTickAt, MAX_COUNTED_TICK_MS);
        lastTickAt = now;
        if (waitedMs < timeoutMs) return;
        clearInterval(timer);
        // Timers run before I/O that has already completed. This lets that result win.
        setImmediate(resolve, TIMED_OUT);
      }, TICK_MS);
      result
        .finally(() => {
          clearInterval(timer);
          outcome = undefined;
        })
        .then(resolve, reject);
    });
  return () => {
    outcome ??= start();
    return outcome;
  };
}
