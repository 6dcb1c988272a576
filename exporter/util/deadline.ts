/** Corosync did not answer in time. */
export const TIMED_OUT = Symbol('late');

/**
 * Wraps a task that hangs while corosync does. Callers share the run in progress, and
 * get `late` if it has not ended within `deadline` milliseconds after it started, or at
 * the time `until` of performance.now(): only the first of them ever waits that long.
 */
export function withDeadline<T>(deadline: number, task: () => Promise<T>) {
  let running: { readonly since: number; readonly result: Promise<T> } | undefined;
  return async (until = Number.POSITIVE_INFINITY): Promise<T | typeof TIMED_OUT> => {
    running ??= {
      since: performance.now(),
      result: task().finally(() => {
        running = undefined;
      }),
    };
    const { since, result } = running;
    const wait = Math.min(since + deadline, until) - performance.now();
    if (wait <= 0) {
      // After a pause of this process, the answer can have long arrived. Nothing may
      // wait for a run that never ends.
      await new Promise((resolve) => setImmediate(resolve));
      return running?.result === result ? TIMED_OUT : result;
    }
    return new Promise((resolve, reject) => {
      // After a pause of this process, timers run before answers that have long
      // arrived: let those win.
      const timer = setTimeout(() => setImmediate(resolve, TIMED_OUT), wait);
      result.then(resolve, reject).finally(() => clearTimeout(timer));
    });
  };
}
