/** Returns a pseudo-random integer from 0 to `limit` - 1. */
export type Random = (limit: number) => number;

/** Creates a generator that returns the same sequence for the same seed. */
export function createRandom(seed: number): Random {
  let state = seed;
  return (limit) => {
    state = (state * 48271) % 2147483647;
    return state % limit;
  };
}

/** Returns one of the items. */
export const choose = <T>(random: Random, items: readonly T[]): T =>
  items[random(items.length)] as T;
