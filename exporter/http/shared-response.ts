import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';

/** A pause shorter than this is not worth a timer. */
const MIN_PAUSE_MS = 5;

/**
 * Returns a function that reads the cluster and formats a response body, for a route whose
 * formatting is expensive in a large cluster. Concurrent requests share one read and one
 * buffer, and take turns if their options differ. After formatting, the route pauses for as
 * long as that took, so that a flood of requests leaves half of the time to scrapes.
 */
export function shareResponseBetweenRequests<State, Options = void>(
  read: () => Promise<State>,
  format: (state: State, options: Options) => string,
): (options: Options) => Promise<Buffer> {
  let running:
    | { readonly options: Options; readonly body: Promise<Buffer> }
    | undefined;
  let pausedUntil = 0;
  const produce = async (options: Options): Promise<Buffer> => {
    const pauseMs = pausedUntil - performance.now();
    if (pauseMs >= MIN_PAUSE_MS) await sleep(pauseMs);
    const state = await read();
    const startedAt = performance.now();
    const body = Buffer.from(format(state, options));
    pausedUntil = 2 * performance.now() - startedAt;
    return body;
  };
  return async (options) => {
    while (running && !isDeepStrictEqual(running.options, options))
      await Promise.allSettled([running.body]);
    running ??= {
      options,
      body: produce(options).finally(() => {
        running = undefined;
      }),
    };
    return running.body;
  };
}
