import { expect, test } from 'vitest';
import { selectEventsToShare } from '../../exporter/history/shared-events.ts';
import type { ClusterEvent } from '../../exporter/model/event.ts';

test('a duplicate instance is shared even if a failover of many resources follows it', () => {
  const duplicate: ClusterEvent = {
    kind: 'duplicate',
    time: 1,
    resource: 'db',
    node: 'node1',
    other: 'node2',
  };
  const starts = Array.from(
    { length: 100 },
    (_, i): ClusterEvent => ({
      kind: 'started',
      time: 2 + i,
      resource: `vm${i}`,
      node: 'node1',
    }),
  );
  const shared = selectEventsToShare([duplicate, ...starts], 0);
  expect(shared).toEqual([duplicate, ...starts.slice(-39)]);
});
