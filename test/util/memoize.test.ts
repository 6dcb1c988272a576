import { expect, test, vi } from 'vitest';
import { memoizeLast } from '../../exporter/util/memoize.ts';

test('a result is recomputed only when the arguments change', () => {
  const compute = vi.fn((a: number, b: string) => `${a}${b}`);
  const join = memoizeLast(compute);
  expect([join(1, 'a'), join(1, 'a'), join(1, 'b'), join(1, 'a')]).toEqual([
    '1a',
    '1a',
    '1b',
    '1a',
  ]);
  expect(compute).toHaveBeenCalledTimes(3);
});
