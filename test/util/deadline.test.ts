import { expect, test } from 'vitest';
import { withDeadline } from '../../exporter/util/deadline.ts';

test('an answer that arrived while this process was paused is not late', async () => {
  const arrives = () => new Promise((resolve) => setImmediate(resolve, 'answer'));
  const answer = withDeadline(20, arrives)();
  const until = performance.now() + 50;
  while (performance.now() < until);
  expect(await answer).toBe('answer');
});
