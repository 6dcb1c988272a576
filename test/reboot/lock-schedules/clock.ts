// A virtual clock for `performance.now()` and for the `setTimeout` of node:timers/promises.
// Vitest's fake timers take a real millisecond for each timer, which is too slow here.

import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';

let now = 0;
/** The pending timers, the earliest first. */
let pending: { readonly at: number; readonly wake: () => void }[] = [];

/** Starts the virtual clock at zero, without timers. It stays for the rest of the process. */
export function resetClock(): void {
  now = 0;
  pending = [];
  performance.now = () => now;
  timers.setTimeout = (delayMs = 0, value) =>
    new Promise((resolve) => {
      const at = now + Math.max(0, delayMs);
      const index = pending.findLastIndex((timer) => timer.at <= at) + 1;
      pending.splice(index, 0, { at, wake: () => resolve(value as never) });
    });
  syncBuiltinESMExports();
}

/** Lets time pass, and runs everything that happens meanwhile. */
export async function advance(durationMs: number): Promise<void> {
  const end = now + durationMs;
  for (;;) {
    await timers.setImmediate();
    const [next] = pending;
    if (next === undefined || next.at > end) break;
    pending.shift();
    now = next.at;
    next.wake();
  }
  now = end;
}
