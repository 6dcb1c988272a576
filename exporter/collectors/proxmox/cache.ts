import { isDeepStrictEqual } from 'node:util';

/**
 * Memoizes a pure function of two arguments: `source`, a large immutable object such as the
 * guest list, is compared by identity, and `inputs` by deep equality with that of the
 * previous call. A cached result is garbage-collected together with its `source`.
 */
export function memoizeByIdentityAndDeepEquality<Source extends object, Inputs, Result>(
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
