import { isDeepStrictEqual } from 'node:util';

/** Wraps a function of a snapshot, or of a part of one, so that it runs once per object. */
export function cachePerSnapshot<Snapshot extends object, Result>(
  compute: (snapshot: Snapshot) => Result,
): (snapshot: Snapshot) => Result {
  const results = new WeakMap<Snapshot, Result>();
  return (snapshot) => {
    if (!results.has(snapshot)) results.set(snapshot, compute(snapshot));
    return results.get(snapshot) as Result;
  };
}

/**
 * Wraps a function of a snapshot and a context, so that it runs again only for another
 * snapshot, or for a context with other content. Each scrape builds a new context object.
 */
export function cachePerSnapshotAndContext<Snapshot extends object, Context, Result>(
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
