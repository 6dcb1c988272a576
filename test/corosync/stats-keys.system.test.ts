import { afterAll, expect, test } from 'vitest';
import { listStatsKeys } from '../../exporter/corosync/stats-keys.ts';
import { Lab } from '../lab/lab.ts';

let lab: Lab;
afterAll(() => lab?.down());

test('collector.stats knows every key that Corosync has, apart from clients and delays', async () => {
  lab = await Lab.up({ nodes: 2, links: 2 });
  const { stdout } = await lab.exec(1, 'corosync-cmapctl', ['-m', 'stats']);
  const actual = stdout.match(/^stats\.(?!ipcs\.service|schedmiss)\S+/gm) ?? [];
  const links = [0, 1].map((number) => ({ number, address: '' }));
  const nodes = [1, 2].map((id) => ({ id, name: '', votes: 1, links }));
  expect([...listStatsKeys(nodes, 1)].sort()).toEqual(actual.sort());
});
