import { isDeepStrictEqual } from 'node:util';

/**
 * Wraps a pure function so that it runs once per `source`, which is a large, immutable part
 * of a snapshot. It runs again if `inputs` differs by value from the previous call. A result
 * is released together with its source.
 */
export function memoizePerSource<Source extends object, Inputs, Result>(
  compute: (source: Source, inputs: Inputs) => Result,
): (source: Source, inputs: Inputs) => Result {
  const entries = new WeakMap<Source, { inputs: Inputs; result: Result }>();
  return (source, inputs) => {
    const entry = entries.get(source);
    const result =
      entry !== undefined && isDeepStrictEqual(entry.inputs, inputs)
        ? entry.result
        : compute(source, inputs);
    // The next comparison is faster where it finds the same objects again.
    entries.set(source, { inputs, result });
    return result;
  };
}
