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
