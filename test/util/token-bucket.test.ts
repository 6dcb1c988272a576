import { expect, test, vi } from 'vitest';
import { TokenBucket } from '../../exporter/util/token-bucket.ts';

test('a quiet day saves up no more messages than the capacity', () => {
  vi.useFakeTimers();
  const budget = new TokenBucket(8, () => 30);
  budget.spend();
  expect(budget.available).toBe(7);
  vi.advanceTimersByTime(86_400_000);
  expect(budget.available).toBe(8);
});
