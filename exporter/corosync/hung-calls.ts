import { TIMED_OUT, withTimeoutExcludingOwnDelay } from '../util/deadline.ts';
import { log } from '../util/log.ts';

/**
 * How long a call may hang after Corosync has exited. Every call except cpg_iteration_next
 * notices that within two seconds.
 */
export const HUNG_CALL_TIMEOUT_MS = 5_000;
const DEFAULT_THREAD_POOL_SIZE = 4;

/** How many threads of the process's pool are held by abandoned calls. */
let heldThreadCount = 0;

/**
 * Waits for a call on a dead connection, or abandons it after a timeout. Nothing can cancel the
 * call, so it keeps its thread. Once such calls hold most of the pool, the process ends, and the
 * service manager restarts it.
 */
export async function awaitOrAbandonCall(
  library: string,
  call: Promise<unknown>,
): Promise<void> {
  const ended = call.catch(() => {});
  const wait = withTimeoutExcludingOwnDelay(HUNG_CALL_TIMEOUT_MS, () => ended);
  if ((await wait()) !== TIMED_OUT) return;
  heldThreadCount += 1;
  void ended.then(() => {
    heldThreadCount -= 1;
  });
  log.warn('Abandoned a call to Corosync', { library, threads: heldThreadCount });
  const poolSize = Number(process.env.UV_THREADPOOL_SIZE) || DEFAULT_THREAD_POOL_SIZE;
  if (2 * heldThreadCount <= poolSize) return;
  const message = `Calls to Corosync that never returned hold ${heldThreadCount} of ${poolSize} threads`;
  // The daemon only logs a rejected promise.
  setImmediate(() => {
    throw new Error(message);
  });
}
