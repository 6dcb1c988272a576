import { expect, test } from 'vitest';
import type { ClusterEvent } from '../../exporter/model/event.ts';
import type { NodeReportSharedWithPeers } from '../../exporter/model/peers.ts';
import { HistoryDeliveries } from '../../exporter/peers/history-deliveries.ts';

test.each([{ requestedOn: 'node2' }, { wasRequestedByLibrary: true }])(
  'a fencing that a peer has sent is sent once more by the node that knows %o',
  (evidence) => {
    const peers = new Map([[1, { boot: 'a' } as NodeReportSharedWithPeers]]);
    const fenced: ClusterEvent = {
      kind: 'fenced',
      time: 1,
      node: 'node3',
      by: 'node1',
    };
    const events: ClusterEvent[] = [{ ...fenced, ...evidence }];
    const deliveries = new HistoryDeliveries();
    deliveries.record({ events: [fenced], records: [] }, peers);
    expect(deliveries.listUndelivered({ events, records: [] }, peers)).toEqual(events);
    deliveries.record({ events, records: [] }, peers);
    expect(deliveries.listUndelivered({ events, records: [] }, peers)).toEqual([]);
  },
);
