/** Returns a function that computes its result again only for other arguments. */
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
