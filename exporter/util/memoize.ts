import { isDeepStrictEqual } from 'node:util';

/**
 * Wraps a function so that it returns its last result as long as the arguments are
 * identical (`===`) to those of the last call.
 */
export function memoizeLast<Arguments extends unknown[], Result>(
  compute: (...args: Arguments) => Result,
): (...args: Arguments) => Result {
  let last: { readonly args: Arguments; readonly result: Result } | undefined;
  return (...args) => {
    if (!last?.args.every((arg, i) => arg === args[i]))
      last = { args, result: compute(...args) };
    return last.result;
  };
}

/**
 * Memoizes a function by the identity of its argument, so that it runs once per object. The
 * argument is an immutable snapshot of the cluster's state, or a part of one.
 */
export function memoizeByObjectIdentity<Snapshot extends object, Result>(
  compute: (snapshot: Snapshot) => Result,
): (snapshot: Snapshot) => Result {
  const results = new WeakMap<Snapshot, Result>();
  return (snapshot) => results.getOrInsertComputed(snapshot, compute);
}

/**
 * Memoizes a function of two arguments: `snapshot` is compared by identity, and `context` by
 * deep equality with that of the previous call. Identity would not work for the context,
 * because each scrape builds a new object.
 */
export function memoizeByIdentityAndDeepEquality<
  Snapshot extends object,
  Context,
  Result,
>(
  compute: (snapshot: Snapshot, context: Context) => Result,
): (snapshot: Snapshot, context: Context) => Result {
  const entries = new WeakMap<Snapshot, { context: Context; result: Result }>();
  return (snapshot, context) => {
    const entry = entries.get(snapshot);
    const result =
      entry && isDeepStrictEqual(entry.context, context)
        ? entry.result
        : compute(snapshot, context);
    // Keeping the newest context lets the next comparison find identical arrays.
    entries.set(snapshot, { context, result });
    return result;
  };
}
