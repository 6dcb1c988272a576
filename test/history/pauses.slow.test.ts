import { afterEach, expect, test, vi } from 'vitest';
import { explainAbsence } from '../../exporter/model/absence.ts';
import { getAbsence, isNodeFailure } from '../../exporter/model/event.ts';
import { describeEvent } from '../../exporter/model/event-text.ts';
import { minutes, SimulatedCluster, seconds } from './simulated-cluster.ts';

// A paused node and an isolated one whose exporter is slow record the same rings.

afterEach(() => vi.useRealTimers());

const PAUSED =
  'Corosync on node3 was probably paused: it seems not to have run, like a paused virtual machine';
const ISOLATED = 'node3 was isolated: it could not reach the other nodes';
const UNKNOWN = 'node3 left unexpectedly';

async function startCluster() {
  const cluster = await SimulatedCluster.start();
  await cluster.settle();
  await cluster.advanceTo('02:00');
  return cluster;
}

/** Expects the failures that each node lists, oldest first, as their title and their detail. */
async function expectOnEveryNode(cluster: SimulatedCluster, ...expected: string[]) {
  await cluster.poll();
  for (const id of [1, 2, 3]) {
    const { events } = await cluster.readState(id);
    const texts = events.filter(isNodeFailure).map((event) => {
      const { describe, detail } = explainAbsence(getAbsence(event));
      return [describe(event.node.name), detail].filter(Boolean).join(': ');
    });
    expect(texts.reverse(), `on node${id}`).toEqual(expected);
  }
}

const isolateNode3 = (cluster: SimulatedCluster, duration: string) =>
  cluster.run(`partition 1 2 | 3, ${duration}, heal`);

test.for(['1 s', '20 s', '5 min'])(
  'a node whose exporter gets no CPU time during an isolation of %s is not called paused',
  async (duration) => {
    const cluster = await startCluster();
    await cluster.starveExporter(3, () => isolateNode3(cluster, duration));
    await expectOnEveryNode(cluster, UNKNOWN);
  },
);

test('an exporter that gets no CPU time during two isolations proves no pause', async () => {
  const cluster = await startCluster();
  await cluster.starveExporter(3, async () => {
    await isolateNode3(cluster, '2 min');
    await isolateNode3(cluster, '2 min');
  });
  await expectOnEveryNode(cluster, UNKNOWN, UNKNOWN);
});

test('witnesses that notice a return late prove no pause', async () => {
  const cluster = await startCluster();
  await cluster.partition([1, 2], [3]);
  await cluster.starveExporter(1, () =>
    cluster.starveExporter(2, () => cluster.run('heal, 15 s')),
  );
  await expectOnEveryNode(cluster, UNKNOWN);
});

test('an exporter that started long after the last ring proves no pause', async () => {
  const cluster = await startCluster();
  await cluster.run('shutDown 3, bootWithoutExporter 3, 03:00, startExporter 3, 04:00');
  await cluster.starveExporter(3, () => isolateNode3(cluster, '2 min'));
  await expectOnEveryNode(cluster, UNKNOWN);
});

test.for([seconds, 5 * minutes])(
  'a node is called paused if Corosync reports that it was not scheduled, for %i ms',
  async (durationMs) => {
    const cluster = await startCluster();
    await cluster.pause(3, () => cluster.advance(durationMs));
    await expectOnEveryNode(cluster, PAUSED);
  },
);

test.for([
  ['stays behind', -10 * minutes],
  ['is set on resuming', 0],
] as const)(
  'a node is called paused if its uptime stood still, and its clock %s',
  async ([, clockErrorMs]) => {
    const cluster = await startCluster();
    await cluster.partition([1, 2], [3]);
    cluster.machine(3).bootedAt += 10 * minutes;
    cluster.machine(3).clockErrorMs = clockErrorMs;
    cluster.now += 10 * minutes;
    await cluster.heal();
    await expectOnEveryNode(cluster, PAUSED);
  },
);

test.for([
  ['on another node', 1, 'partition 1 2 | 3, 1 min', 70, 'heal'],
  ['before it', 3, '1 min', 50, 'partition 1 2 | 3, 1 min, heal'],
  ['at its start', 3, 'partition 1 2 | 3', 5, '1 min, heal'],
  ['that began later', 3, 'partition 1 2 | 3, 1 min', 50, 'heal'],
] as const)(
  'an isolation is not explained by a scheduling delay %s',
  async ([, id, before, delaySeconds, after]) => {
    const cluster = await startCluster();
    await cluster.run(before);
    cluster.reportSchedulingDelay(id, delaySeconds * seconds);
    await cluster.run(after);
    await expectOnEveryNode(cluster, ISOLATED);
  },
);

test('a crash is not explained by a scheduling delay before it', async () => {
  const cluster = await startCluster();
  await cluster.run('partition 1 2 | 3, 1 min');
  cluster.reportSchedulingDelay(3, 70 * seconds);
  await cluster.run('1 s, crash 3, boot 3, heal');
  const { events } = await cluster.readState(3);
  expect(events.filter(isNodeFailure).map((event) => describeEvent(event)[0])).toEqual([
    'node3 was isolated, then reset or lost power',
  ]);
});
