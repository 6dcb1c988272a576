import { afterEach, expect, test, vi } from 'vitest';
import { describeEvent } from '../../exporter/model/event-text.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

// The nodelist changes while the evidence about an absence is still on another node.

afterEach(() => vi.useRealTimers());

const RESET_AND_REMOVAL =
  'shutDown 5, 02:00, partition 1 2 4 | 3, 10 s, crash 3, heal, removeNode 5';
const REPLACE_NODE3 = 'boot 1 2, 30 s, listNode 3 fresh, reinstall 3, boot 3';

async function play(size: number, script: string): Promise<SimulatedCluster> {
  const cluster = await SimulatedCluster.start(size);
  await cluster.run(`settle, 01:00, ${script}, settle`);
  return cluster;
}

/** Returns the counts of the nodes for which an exporter has a count or the time of a failure. */
const readFailures = async (cluster: SimulatedCluster, id: number) =>
  Object.fromEntries(
    (await cluster.readState(id)).membershipStats
      .filter(({ failures, lastFailureAt }) => failures || lastFailureAt)
      .map(({ node, failures }) => [node.name, failures]),
  );

const listQuorumEvents = async (cluster: SimulatedCluster, id: number) =>
  (await cluster.readState(id)).events.flatMap((event) =>
    event.kind === 'quorum' ? describeEvent(event)[0] : [],
  );

test.for([
  {
    title: 'a power failure is listed although a dead node is deleted before the start',
    size: 4,
    script: 'crash 1 2 3 4, removeNode 4, boot 1 2 3',
    incident: '00:59 node1, node2 and node3 crashed, node4 left',
    failures: { node1: 1, node2: 1, node3: 1 },
  },
  {
    title:
      'the absence of a node is explained although another one was removed meanwhile',
    size: 5,
    script: `${RESET_AND_REMOVAL}, 5 min, boot 3`,
    incident: '02:00 node3 was isolated, then reset or lost power',
    failures: { node3: 1 },
  },
  {
    title: 'a node that is shut down last and then deleted has not failed',
    size: 4,
    script: 'shutDown 1 2 3 4, removeNode 4, boot 1 2 3',
    incident: '01:00 node4 left, Corosync stopped on node1, node2 and node3',
    failures: {},
  },
  {
    title: 'a stop of the cluster right after a removal does not lack the removed node',
    size: 4,
    script:
      'crash 4, 02:00, stopExporter 1 upgraded, stopExporter 3 upgraded, removeNode 4, startExporter 1, startExporter 3, poll, shutDown 1 2 3, boot 1 2 3',
    incident: '02:00 The cluster was stopped',
    failures: {},
  },
])('$title', async ({ size, script, incident, failures }) => {
  const cluster = await play(size, script);
  for (const isClosed of [false, true]) {
    if (isClosed) await cluster.run('5 min');
    for (const id of [1, 3]) {
      expect((await cluster.getIncidents(id))[0]).toBe(incident);
      expect(await readFailures(cluster, id)).toEqual(failures);
      expect(cluster.machine(id).store?.hasClosedRecords).toBe(isClosed);
    }
  }
});

test('a failure counts once if another node is replaced before the return', async () => {
  const cluster = await play(
    5,
    `${RESET_AND_REMOVAL}, listNode 5 node5, reinstall 5, boot 5, boot 3`,
  );
  expect(await readFailures(cluster, 1)).toEqual({ node3: 1 });
  await cluster.run('crash 3');
  expect(await readFailures(cluster, 1)).toEqual({ node3: 2 });
});

test('a node that has to close its records before any peer has reported does not presume its own crash', async () => {
  const cluster = await play(
    3,
    'crash 1 2 3, listNode 3 fresh, reinstall 3, bootWithoutExporter 1 2 3, startExporter 1',
  );
  expect(await readFailures(cluster, 1)).toEqual({});
});

test.for([
  ['stopExporter 1, 2 min, shutDown 1', '00:59 node1 left'],
  ['partition 2 3 4 | 1, 5 min, shutDown 1, heal', '01:00 node1 lost quorum'],
])(
  'after "%s" and a rename, node1 says no more than "%s"',
  async ([absence, incident]) => {
    const cluster = await play(
      4,
      `${absence}, 02:00, listNode 4 fresh, 10 min, boot 1`,
    );
    expect((await cluster.getIncidents(1)).at(-1)).toBe(incident);
    expect(await readFailures(cluster, 1)).toEqual({});
    expect(cluster.machine(1).log.join()).not.toContain('crashed');
  },
);

test('a successor does not change a loss of quorum about which every remaining peer has reported', async () => {
  const cluster = await play(
    3,
    'shutDown 1, 1 s, shutDown 3, 1 s, shutDown 2, removeNode 3, boot 1 2, 30 s',
  );
  const before = await listQuorumEvents(cluster, 2);
  expect(before).toContain('Quorum lost');
  await cluster.run('listNode 3 fresh, reinstall 3, boot 3');
  expect(cluster.machine(2).store?.hasClosedRecords).toBe(true);
  expect(await listQuorumEvents(cluster, 2)).toEqual(before);
});

test('a crash while the local exporter was running stays listed, although its witness is replaced', async () => {
  const cluster = await play(
    3,
    `shutDown 2, 5 min, crash 1, 1 min, shutDown 3, removeNode 3, ${REPLACE_NODE3}`,
  );
  expect(await cluster.getIncidents(1)).toEqual(['01:04 node1 crashed, node3 left']);
});

test('the cluster has not lost quorum if the removed nodes may have kept it', async () => {
  const cluster = await play(
    5,
    `shutDown 2, 5 min, partition 1 2 | 3 4 5, 5 min, shutDown 1, 02:00, shutDown 3 4 5, heal, removeNode 5, removeNode 4, removeNode 3, ${REPLACE_NODE3}`,
  );
  const events = await listQuorumEvents(cluster, 1);
  expect(events).toContain('node1 lost quorum');
  expect(events).not.toContain('Quorum lost');
});

test('the cluster has lost quorum if the removed nodes were too few to keep it', async () => {
  const cluster = await play(
    4,
    `shutDown 2, 5 min, crash 3 4, 5 min, shutDown 1, removeNode 4, removeNode 3, ${REPLACE_NODE3}`,
  );
  expect(await listQuorumEvents(cluster, 1)).toContain('Quorum lost');
});

test('a crash of the local node stays listed, although a majority is removed', async () => {
  const cluster = await play(
    5,
    `shutDown 2, 5 min, crash 1 3 4 5, removeNode 5, removeNode 4, removeNode 3, ${REPLACE_NODE3}`,
  );
  expect(await cluster.getIncidents(1)).toContainEqual(
    expect.stringContaining('node1 crashed'),
  );
});

test.for([
  [
    'was stopped after the removal',
    'removeNode 4, stopExporter 1 upgraded',
    'startExporter 1',
  ],
  [
    'knows the removed node only from its peers',
    'shutDown 1, removeNode 4, reinstall 1, boot 1, settle',
    '1 s',
  ],
])('an exporter that %s does not blame the successor', async ([, before, after]) => {
  const cluster = await play(
    4,
    `crash 4, 02:00, ${before}, listNode 4 node4, reinstall 4, boot 4, ${after}`,
  );
  expect(await readFailures(cluster, 1)).toEqual({});
});

test('a node that no peer saw leave passes no earlier failure on to its successor', async () => {
  const cluster = await play(
    3,
    'crash 3, boot 3, settle, shutDown 1 2 3, removeNode 3, boot 1 2, settle',
  );
  await cluster.run('listNode 3 node3, reinstall 3, boot 3');
  expect(await readFailures(cluster, 1)).toEqual({});
});

test('a stop of the cluster between a removal and the first join of a successor is no loss of quorum', async () => {
  const cluster = await play(
    3,
    'shutDown 3, removeNode 3, shutDown 1 2, listNode 3 fresh, reinstall 3, boot 1 2 3',
  );
  for (const id of [1, 2])
    expect(await cluster.getIncidents(id)).toEqual([
      '01:00 Corosync stopped on node1, node2 and node3 one after another',
    ]);
});

test.for([
  ['shutDown 4', {}],
  ['crash 4', { node4: 0 }],
])(
  'a power failure between a removal and the first join of a successor is listed, after %s',
  async ([absence, earlier]) => {
    const cluster = await play(
      5,
      `${absence}, shutDown 5, removeNode 5, 02:00, crash 1 2 3, listNode 5 fresh, reinstall 5, boot 1 2 3 5`,
    );
    expect(await readFailures(cluster, 1)).toEqual({
      node1: 1,
      node2: 1,
      node3: 1,
      ...earlier,
    });
    await cluster.run('boot 4');
    // node4 closes at once, and cannot tell its crash from a shutdown without its exporter.
    expect((await readFailures(cluster, 4)).node4).toBeUndefined();
  },
);

test('failures before and after a removal are listed, logged and counted once across the closing', async () => {
  const cluster = await play(
    5,
    `${RESET_AND_REMOVAL}, 02:20, crash 2, boot 2, 02:40, boot 3`,
  );
  const { log, store } = cluster.machine(1);
  const read = async () => ({
    failures: await readFailures(cluster, 1),
    incidents: await cluster.getIncidents(1),
    lines: log.filter((line) => /crashed|reset|joined/.test(line)),
  });
  const before = await read();
  expect(before.failures).toEqual({ node2: 1, node3: 1 });
  expect(store.hasClosedRecords).toBe(false);
  await cluster.run('5 min');
  expect(store.hasClosedRecords).toBe(true);
  expect(await read()).toEqual(before);
});

test('the peers keep the evidence of a clean shutdown for a node that misses a removal', async () => {
  const cluster = await play(
    5,
    'stopExporter 2, 1 min, shutDown 2 5, removeNode 5, 02:00, boot 2',
  );
  expect(await readFailures(cluster, 2)).toEqual({});
  expect(await cluster.getIncidents(2)).toEqual([
    '01:01 Corosync stopped on node2 and node5',
  ]);
});

test('a node whose exporter was stopped before its shutdown has not crashed, if it misses a rename', async () => {
  const cluster = await play(
    3,
    'stopExporter 2 upgraded, 1 min, shutDown 2 3, listNode 3 fresh, boot 3, boot 2',
  );
  expect(await readFailures(cluster, 2)).toEqual({});
});

test('a node that was off during a replacement does not take the boot of the successor for a crash', async () => {
  const cluster = await play(
    5,
    'crash 5, 02:00, shutDown 1, removeNode 5, listNode 5 fresh, reinstall 5, boot 5, 03:00, crash 5, 04:00, boot 1',
  );
  const incidents = await cluster.getIncidents(1);
  expect(incidents).toContain('01:00 node5 left unexpectedly');
});

test('a crashed node takes no reboot for a crash if its peers have closed their records', async () => {
  const cluster = await play(
    5,
    'crash 3, 01:10, shutDown 1, boot 1, shutDown 5, listNode 5 fresh, boot 5, shutDown 5, 01:20, boot 3',
  );
  expect(await readFailures(cluster, 3)).toEqual({ node3: 1 });
  expect((await cluster.getIncidents(3)).join()).not.toMatch(/node1|unexpectedly/);
});

test('a restart of the exporter does not turn the stop of a deleted node into a failure', async () => {
  const cluster = await play(
    5,
    'shutDown 4, 02:00, shutDown 1 2 3 5, removeNode 5, boot 1 2 3',
  );
  const before = await cluster.getIncidents(1);
  expect(before.join()).not.toContain('unexpectedly');
  await cluster.run('03:00, upgradeExporter 1');
  expect(await cluster.getIncidents(1)).toEqual(before);
});
