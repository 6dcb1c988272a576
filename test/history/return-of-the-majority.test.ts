import { afterEach, expect, test, vi } from 'vitest';
import { SimulatedCluster } from './simulated-cluster.ts';

// Two nodes that boot together can form a quorate ring before they find the third one. If their
// exporters start only then, no record shows that those nodes had been without quorum.

afterEach(() => vi.useRealTimers());

async function readIncident(wait: string): Promise<string> {
  const cluster = await SimulatedCluster.start(3);
  await cluster.run('01:00, crash 2 3, partition 1 | 2 3, 1 min');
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
