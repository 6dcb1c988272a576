import { afterEach, expect, test, vi } from 'vitest';
import { SimulatedCluster } from './simulated-cluster.ts';

// Each of these two nodes has quorum alone, also right after its start.

afterEach(() => vi.useRealTimers());

const LOST_CONTACT = 'node1 and node2 lost contact with each other';

async function play(script) {
  const cluster = await SimulatedCluster.start(2);
  await cluster.run(`01:00, ${script}`);
  return cluster;
}

async function listCauses(cluster, id, checkId) {
  const { problems } = await cluster.readState(id);
  return Object.fromEntries(
    problems
      .filter(({ check }) => check.id === checkId)
      .map(({ labels, cause }) => [labels.node, cause]),
  );
}

test('after a split that both nodes survive, neither the history nor the alert names one alone', async () => {
  const cluster = await play('partition 1 | 2, 20 s, heal');
  for (const id of [1, 2])
    expect(await cluster.getIncidents(id)).toEqual([`01:00 ${LOST_CONTACT}`]);
  const cause = expect.stringContaining(LOST_CONTACT);
  expect(await listCauses(cluster, 1, 'CorosyncNodeVanished')).toEqual({
    node1: cause,
    node2: cause,
  });
});

test.each([
  'stopCorosync 1, restartCorosync 1',
  'stopCorosync 2, restartCorosync 2',
  'shutDown 1, heal, boot 1',
  'shutDown 2, heal, boot 2',
])(
  'the node that the operator stops to end a split is not blamed for it: %s',
  async (repair) => {
    const cluster = await play(`partition 1 | 2, 5 min, ${repair}, heal`);
    for (const id of [1, 2]) {
      expect((await cluster.getIncidents(id)).join()).toContain(LOST_CONTACT);
      expect(await cluster.renderPage(id)).not.toContain('was isolated');
    }
  },
);

test('repeated splits are reported for both nodes', async () => {
  const cluster = await play('1 s');
  for (const isConnected of [false, true, false, true]) {
    for (const link of [0, 1]) cluster.link(1, 2, link, isConnected);
    await cluster.run(`${isConnected ? 'heal' : 'partition 1 | 2'}, 20 s, settle`);
  }
  const cause = expect.stringContaining('lost contact with each other');
  for (const id of [1, 2])
    expect(await listCauses(cluster, id, 'CorosyncNodeDroppingOut')).toEqual({
      node1: cause,
      node2: cause,
    });
});

test('a node that was paused is named', async () => {
  const cluster = await play('1 s');
  await cluster.pause(2, () => cluster.run('2 min'));
  expect(await cluster.getIncidents(1)).toEqual([
    '01:00 Corosync on node2 was probably paused',
  ]);
});

test.each([
  'killCorosync 1, restartCorosync 1 1, heal',
  'stopCorosync 1, restartCorosync 1 1, heal',
  'shutDown 1, 1 min, boot 1',
  'crash 1, 1 min, boot 1',
])(
  'a Corosync that starts alone reports no departure of its peer: %s',
  async (script) => {
    const cluster = await play(`${script}, settle, 2 min`);
    expect(cluster.machine(1).log.join()).not.toMatch(/node2 (left|was)/);
    expect((await cluster.getIncidents(1)).join()).not.toContain('node2');
    expect(await cluster.scrape(1)).toMatch(/losses_total\{.*node="node2"\} 0$/m);
  },
);

test('a peer that fails during a restart of Corosync is reported after a minute', async () => {
  const cluster = await play('killCorosync 1, crash 2, restartCorosync 1, 70 s, poll');
  expect((await cluster.getIncidents(1)).join()).toContain('node2 left unexpectedly');
  expect(await cluster.scrape(1)).toMatch(/losses_total\{.*node="node2"\} 1$/m);
});

test('a split is recognized if it begins before the exporter of a rebooted node starts', async () => {
  const cluster = await play(
    'crash 2, 1 min, bootWithoutExporter 2, 1 s, partition 1 | 2, 2 s, startExporter 2, 2 min, heal',
  );
  for (const id of [1, 2]) {
    const page = await cluster.renderPage(id);
    expect(page).toContain('node2 probably crashed');
    expect(page).toContain(LOST_CONTACT);
  }
});
