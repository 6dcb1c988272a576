import { expect, test, vi } from 'vitest';
import { shareResponseBetweenRequests } from '../../exporter/http/shared-response.ts';

test('concurrent requests share a response only if their options are equal', async () => {
  const read = vi.fn(async () => 'state');
  const respond = shareResponseBetweenRequests(
    read,
    (state, { page }: { page: number }) => `${state} ${page}`,
  );
  const bodies = await Promise.all([1, 2, 1, 2].map((page) => respond({ page })));
  expect(bodies.map(String)).toEqual(['state 1', 'state 2', 'state 1', 'state 2']);
  expect(read).toHaveBeenCalledTimes(2);
});
