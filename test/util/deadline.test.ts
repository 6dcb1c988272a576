import { expect, test } from 'vitest';
import { withDeadline } from '../../exporter/util/deadline.ts';

test('a result that arrived while the process was paused does not time out', async () => {
  const task = () => new Promise((resolve) => setImmediate(resolve, 'done'));
  const result = withDeadline(20, task)();
  const until = performance.now() + 50;
  while (performance.now() < until);
  expect(await result).toBe('done');
});
