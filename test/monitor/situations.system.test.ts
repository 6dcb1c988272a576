import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, hasMetAll, isUp, type Scrape } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { note, since } from '../lab/note.ts';

// What an operator sees when something happens to a cluster of three nodes with two
// links.
let lab: Lab;
let exporters: Exporter[];
const at = (nodeid: number) => exporters[nodeid - 1] as Exporter;

beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  exporters = await Exporter.onAll(lab);
});
afterAll(() => lab?.down());

const lines = [
  'corosync_quorum_quorate 1',
  'corosync_quorum_lost_seconds 0',
  'corosync_down_seconds 0',
  'corosync_sync_in_progress 0',
  'corosync_membership_members 3',
  'corosync_membership_representative_node_id 1',
  'corosync_votequorum_total_votes 3',
];
const isHealthy = (scrape: Scrape) =>
  lines.every((line) => scrape.body.includes(`\n${line}\n`)) &&
  scrape.body.match(/^corosync_link_connected\{.*\} 1$/gm)?.length === 4 &&
  scrape.body.match(/^corosync_library_connected\{.*\} 1$/gm)?.length === 5 &&
  hasMetAll(lab)(scrape);

/** Waits until the exporter on a node logs this, without a scrape. */
const logged = (nodeid: number, text: string) =>
  expect.poll(() => at(nodeid).lines.join('\n')).toContain(text);

test('a healthy cluster has no fault on any node', async () => {
  for (const exporter of exporters) {
    const { body } = await exporter.until(isHealthy);
    expect(body).toContain(
      'corosync_cluster_info{cluster_name="lab",transport="knet",crypto_cipher="none",',
    );
  }
});

test('a dead link is named on both ends, and the page of the third node shows it', async () => {
  const link = (name: string, nodeid: number) =>
    `corosync_link_${name}{node_id="${nodeid}",node="node${nodeid}",link="1"}`;
  const before = await at(1).until(isHealthy);
  await lab.exec(2, 'nft', ['add table inet lab']);
  await lab.exec(2, 'nft', [
    'add chain inet lab input { type filter hook input priority 0; }',
  ]);
  await lab.exec(2, 'nft', ['add rule inet lab input ip saddr 10.11.0.1 drop']);
  const cut = performance.now();
  await at(1).until(
    ({ value }) =>
      value(link('connected', 2)) === 0 && value(link('connected', 3)) === 1,
  );
  await at(2).until(({ value }) => value(link('connected', 1)) === 0);
  const page = async () => (await at(3).scrape('/')).body;
  await expect
    .poll(page)
    .toContain('Quorate, but link 1 between node1 and node2 is down');
  const seen = since(cut);
  await lab.exec(2, 'nft', ['delete table inet lab']);
  const repaired = performance.now();
  const { value } = await at(1).until(isHealthy);
  note(
    'a link between two nodes is dead',
    `both ends name it; the page of a third node draws it after ${seen}`,
    `up again after ${since(repaired)}`,
  );
  expect(value(link('downs_total', 2))).toBeGreaterThan(
    Number(before.value(link('downs_total', 2))),
  );
});

test('a node that is cut off notices it without a scrape, and everybody counts it once', async () => {
  const counters = [
    [1, 'corosync_membership_node_leaves_total{node_id="3",node="node3"}'],
    [1, 'corosync_membership_node_joins_total{node_id="3",node="node3"}'],
    [3, 'corosync_quorum_transitions_total{to="inquorate"}'],
    [3, 'corosync_quorum_transitions_total{to="quorate"}'],
  ] as const;
  const count = () =>
    Promise.all(
      counters.map(async ([nodeid, name]) =>
        Number((await at(nodeid).until(isHealthy)).value(name)),
      ),
    );
  const before = await count();
  at(3).lines.splice(0);
  const cut = performance.now();
  lab.partition([1, 2], [3]);
  await logged(3, 'Quorum lost');
  const noticed = since(cut);
  const { body } = await at(3).until(
    ({ value }) => Number(value('corosync_quorum_lost_seconds')) > 0,
  );
  expect(body).toMatch(/^corosync_quorum_quorate 0$/m);
  expect(body.match(/^corosync_membership_member\{.*\} 0$/gm)).toHaveLength(2);
  expect((await at(3).scrape('/')).body).toContain('<h1>node3 has no quorum</h1>');
  await at(1).until(
    ({ value }) =>
      value('corosync_membership_members') === 2 &&
      value('corosync_quorum_quorate') === 1,
  );

  lab.heal();
  const repaired = performance.now();
  expect(await count()).toEqual(before.map((value) => value + 1));
  note(
    'a node is cut off',
    `quorum lost, noticed after ${noticed} without a scrape`,
    `whole again after ${since(repaired)}; each join counted once`,
  );
});

test('a frozen corosync is down, its state is absent, and SIGTERM works', async () => {
  await at(2).until(isHealthy);
  lab.node(2).freeze();
  const times: number[] = [];
  const isDown = ({ value, took }: Scrape) => {
    times.push(Math.round(took));
    // Only the first one waits for corosync.
    return value('corosync_up') === 0 && took < 500;
  };
  const { body } = await at(2).until(isDown);
  expect(body).not.toMatch(
    /^corosync_(quorum_quorate|membership_member|votequorum_total|link_c)/m,
  );
  expect((await at(2).scrape('/')).body).toContain('Corosync does not answer');
  expect(await at(2).end('SIGTERM')).toBe(0);
  exporters[1] = new Exporter(lab, 2);
  await logged(2, 'Corosync does not answer');
  // Corosync records a pause of four fifths of its token timeout.
  await sleep(3_000);
  lab.node(2).thaw();
  const thawed = performance.now();
  await at(2).until(
    (scrape) =>
      isHealthy(scrape) &&
      Number(scrape.value('corosync_scheduling_last_pause_seconds')) > 0.5,
  );
  note(
    'Corosync is frozen',
    `corosync_up 0 and no state; scrapes took ${times.join(', ')} ms`,
    `complete ${since(thawed)} after the thaw`,
  );
});

test('ten kills of corosync are noticed without a scrape, counted and survived, and leave nothing behind', async () => {
  const connects = 'corosync_library_connects_total{library="cpg"}';
  const before = Number((await at(2).until(isHealthy)).value(connects));
  const { descriptors } = at(2);
  const times: number[] = [];
  for (let i = 0; i < 10; i += 1) {
    // Handles what came during the last one. If the exporter listed the groups when
    // corosync dies, it would have to end.
    await at(2).scrape();
    at(2).lines.splice(0);
    await lab.node(2).kill();
    await logged(2, 'Cannot connect to Corosync');
    await lab.node(2).start();
    const started = performance.now();
    await at(2).until(isUp);
    times.push(performance.now() - started);
    await at(2).until(isHealthy);
  }
  expect((await at(2).scrape()).value(connects)).toBe(before + 10);
  await expect.poll(() => at(2).descriptors).toBeLessThanOrEqual(descriptors);
  note(
    'Corosync is killed and started 10 times',
    'counted each time',
    `connected at most ${(Math.max(...times) / 1000).toFixed(1)} s after each start; no file descriptor leaked`,
  );
});

test('on a network that loses a third of the packets, exporters do not keep corosync busy', async () => {
  const match = 'udp dport 5405-5412 numgen random mod 100 < 33 drop';
  await lab.exec(3, 'nft', ['add table inet lab']);
  await lab.exec(3, 'nft', [
    'add chain inet lab input { type filter hook input priority 0; }',
  ]);
  await lab.exec(3, 'nft', [`add rule inet lab input ${match}`]);
  const [began, before] = [performance.now(), lab.nodes.map(({ cpuTime }) => cpuTime)];
  let slowest = 0;
  while (performance.now() < began + 60_000) {
    for (const exporter of exporters)
      slowest = Math.max(slowest, (await exporter.scrape()).took);
    await sleep(5_000);
  }
  const shares = lab.nodes.map(
    ({ cpuTime }, i) => (cpuTime - Number(before[i])) / (performance.now() - began),
  );
  await lab.exec(3, 'nft', ['delete table inet lab']);
  const repaired = performance.now();
  // A change can still catch a call to cpg, but hardly on two nodes.
  expect(shares.toSorted((a, b) => a - b)[1]).toBeLessThan(0.1);
  // Corosync itself can hang after so many changes. That has an alert and a runbook.
  const whole = await at(1)
    .until(isHealthy)
    .then(() => `after ${since(repaired)}`)
    .catch(() => 'not within two minutes');
  note(
    'a network loses a third of the packets',
    `Corosync uses at most ${(100 * Math.max(...shares)).toFixed(1)} % of a CPU; the slowest scrape took ${Math.round(slowest)} ms`,
    `whole again ${whole}`,
  );
});
