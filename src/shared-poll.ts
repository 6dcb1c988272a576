// All waiting dispatches share one poll(2), so that they need only one thread of Node's pool.
import { writeSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { closeDescriptor, createEventFd, pollReadable } from './libc.ts';

/** Frees the thread where no `exit` event does, as in a worker that is terminated. */
const TIMEOUT_MS = 1_000;

const descriptors = new Set<number>();
const signals = new Set<AbortSignal>();
/** They end the waits without the poll, which can be queued behind calls that block the pool. */
const wakers = new Set<() => void>();
let currentPoll: Promise<void> | undefined;
/** An eventfd(2), which ends the current poll when it is written to. */
let interruptFd: number | undefined;
let isPolling = false;

/**
 * Waits until a descriptor is readable or the signal is aborted. It can resolve earlier, so
 * call it in a loop.
 */
export function joinSharedPoll(fd: number, signal?: AbortSignal): Promise<void> {
  interruptFd ??= createEventFd();
  // A poll that has started does not watch this descriptor.
  if (isPolling) endPoll();
  descriptors.add(fd);
  if (signal) {
    signal.addEventListener('abort', interruptSharedPoll);
    signals.add(signal);
  }
  currentPoll ??= poll(interruptFd);
  return Promise.race([currentPoll, new Promise<void>((wake) => wakers.add(wake))]);
}

/** Resolves every pending `joinSharedPoll()`. */
export function interruptSharedPoll(): void {
  endPoll();
  for (const wake of wakers) wake();
  forgetWaits();
}

function forgetWaits(): void {
  for (const signal of signals)
    signal.removeEventListener('abort', interruptSharedPoll);
  signals.clear();
  wakers.clear();
}

function endPoll(): void {
  if (interruptFd !== undefined) writeSync(interruptFd, BigUint64Array.of(1n));
}

async function poll(eventFd: number): Promise<void> {
  // The other dispatches that the last poll has woken join first.
  await setImmediate();
  // Node waits for its thread pool before it exits.
  process.once('exit', endPoll);
  isPolling = true;
  try {
    await pollReadable([eventFd, ...descriptors], TIMEOUT_MS);
  } finally {
    process.off('exit', endPoll);
    closeDescriptor(eventFd);
    interruptFd = undefined;
    isPolling = false;
    currentPoll = undefined;
    descriptors.clear();
    forgetWaits();
  }
}
