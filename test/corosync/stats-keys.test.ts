import { expect, test } from 'vitest';
import { listStatsKeys } from '../../exporter/corosync/stats-keys.ts';

// stats-keys.system.test.ts compares the whole list with a real Corosync.
test('the keys cover each link to another node, and only the loopback link of this node', () => {
  const links = [1, 3].map((number) => ({ number, address: '' }));
  const nodes = [1, 2].map((id) => ({ id, name: '', votes: 1, links }));
  const keys = listStatsKeys(nodes, 2);
  expect(keys).toContain('stats.srp.mcast_tx');
  expect(keys.filter((key) => key.endsWith('.mtu'))).toEqual([
    'stats.knet.node1.link1.mtu',
    'stats.knet.node1.link3.mtu',
    'stats.knet.node2.link0.mtu',
  ]);
});
