import { afterEach, expect, test, vi } from 'vitest';
import { SimulatedCluster } from './simulated-cluster.ts';

// Two nodes that boot together can form a quorate ring before they find the third one. If their
// exporters start only then, no record shows that those nodes had been without quorum.

afterEach(() => vi.useRealTimers());

async function readIncident(wait: string, departure = 'crash 2 3'): Promise<string> {
  const cluster = await SimulatedCluster.start(3);
  await cluster.run(`01:00, ${departure}, partition 1 | 2 3, 1 min`);
  await cluster.run(
    `bootWithoutExporter 2 3, startExporter 2, startExporter 3, ${wait}`,
  );
  await cluster.run('heal, 1 min');
  return (await cluster.getIncidents(1)).join();
}

test('the survivor is not called isolated if it joins the rebooted nodes at once', async () => {
  expect(await readIncident('poll 1')).toBe(
    '01:00 node2 and node3 crashed, quorum lost',
  );
});

test('it is if they run without it for a while', async () => {
  expect(await readIncident('30 s')).toContain('node1 was isolated');
});

test.each(['shutDown 2 3', 'crash 2, 1 min, crash 3', 'shutDown 3, 1 min, crash 2'])(
  'the survivor is not called isolated after %s',
  async (departure) => {
    expect(await readIncident('poll 1', departure)).not.toContain('isolated');
  },
);

test('it is if one node of the majority has rebooted, and the others have no exporter', async () => {
  const cluster = await SimulatedCluster.start(5);
  for (const id of [2, 3, 4, 5]) await cluster.run(`stopExporter ${id} upgraded`);
  await cluster.run('01:00, partition 1 | 2 3 4 5, 10 min, shutDown 2, 1 min');
  await cluster.run('bootWithoutExporter 2, startExporter 2, poll 1, heal, 1 min');
  expect((await cluster.getIncidents(1)).join()).toContain('node1 was isolated');
});

test('it is if a node with quorum saw it leave, although the other one had rebooted', async () => {
  const cluster = await SimulatedCluster.start(3);
  await cluster.run('01:00, shutDown 2, 1 min, bootWithoutExporter 2');
  await cluster.run('partition 1 | 2 3, startExporter 2, poll 1, heal, 1 min');
  expect((await cluster.getIncidents(1)).join()).toContain('node1 was isolated');
});
