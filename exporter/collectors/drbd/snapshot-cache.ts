import type { DrbdState } from './state.ts';

/**
 * Wraps a function so that it runs once per DRBD snapshot. The reader returns the same
 * snapshot object for as long as the state of DRBD is unchanged.
 */
export function memoizePerDrbdState<Result extends object>(
  compute: (drbd: DrbdState) => Result,
): (drbd: DrbdState) => Result {
  const results = new WeakMap<DrbdState, Result>();
  return (drbd) => {
    const result = results.get(drbd) ?? compute(drbd);
    results.set(drbd, result);
    return result;
  };
}
