import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, isUp, type Scrape, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

// Injects faults into a real cluster of three nodes with two links, and checks the metrics,
// the status page and the log.
let lab: Lab;
let exporters: Exporter[];
const at = (nodeid: number) => exporters[nodeid - 1] as Exporter;

beforeAll(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  exporters = await Exporter.startOnAllNodes(lab);
});
afterAll(() => lab?.down());

const HEALTHY_SERIES = [
  'corosync_quorum_quorate 1',
  'corosync_quorum_lost_seconds 0',
  'corosync_down_seconds 0',
  'corosync_sync_in_progress 0',
  'corosync_membership_members 3',
  'corosync_membership_representative_node_id 1',
  'corosync_votequorum_total_votes 3',
];
const isHealthy = (scrape: Scrape) =>
  HEALTHY_SERIES.every((line) => scrape.body.includes(`\n${line}\n`)) &&
  scrape.body.match(/^corosync_link_connected\{.*\} 1$/gm)?.length === 4 &&
  scrape.body.match(/^corosync_library_connected\{.*\} 1$/gm)?.length === 5 &&
  seesAllPeers(lab)(scrape);

/** Waits, without scraping, until the exporter on a node has logged this text. */
const waitForLog = (nodeid: number, text: string) =>
  expect.poll(() => at(nodeid).logLines.join('\n')).toContain(text);

test('every node of a healthy cluster reports full membership and all links', async () => {
  for (const exporter of exporters) {
    const { body } = await exporter.scrapeUntil(isHealthy);
    expect(body).toContain(
      'corosync_cluster_info{cluster_name="lab",transport="knet",crypto_cipher="none",',
    );
  }
});

test('a failed link is reported at both ends, and on the status page of the third node', async () => {
  const link = (name: string, nodeid: number) =>
    `corosync_link_${name}{node_id="${nodeid}",node="node${nodeid}",link="1"}`;
  const before = await at(1).scrapeUntil(isHealthy);
  await lab.exec(2, 'nft', ['add table inet lab']);
  await lab.exec(2, 'nft', [
    'add chain inet lab input { type filter hook input priority 0; }',
  ]);
  await lab.exec(2, 'nft', ['add rule inet lab input ip saddr 10.11.0.1 drop']);
  await at(1).scrapeUntil(
    ({ value }) =>
      value(link('connected', 2)) === 0 && value(link('connected', 3)) === 1,
  );
  await at(2).scrapeUntil(({ value }) => value(link('connected', 1)) === 0);
  const page = async () => (await at(3).scrape('/')).body;
  await expect.poll(page).toContain('Link 1 between node1 and node2 is down');
  await lab.exec(2, 'nft', ['delete table inet lab']);
  const { value } = await at(1).scrapeUntil(isHealthy);
  expect(value(link('downs_total', 2))).toBeGreaterThan(
    Number(before.value(link('downs_total', 2))),
  );
});

test('an isolated node logs the loss of quorum without a scrape, and each transition is counted once', async () => {
  const counters = [
    [1, 'corosync_membership_node_leaves_total{node_id="3",node="node3"}'],
    [1, 'corosync_membership_node_joins_total{node_id="3",node="node3"}'],
    [3, 'corosync_quorum_transitions_total{to="inquorate"}'],
    [3, 'corosync_quorum_transitions_total{to="quorate"}'],
  ] as const;
  const count = () =>
    Promise.all(
      counters.map(async ([nodeid, name]) =>
        Number((await at(nodeid).scrapeUntil(isHealthy)).value(name)),
      ),
    );
  const before = await count();
  at(3).logLines.splice(0);
  lab.partition([1, 2], [3]);
  await waitForLog(3, 'Quorum lost');
  const { body } = await at(3).scrapeUntil(
    ({ value }) => Number(value('corosync_quorum_lost_seconds')) > 0,
  );
  expect(body).toMatch(/^corosync_quorum_quorate 0$/m);
  expect(body.match(/^corosync_membership_member\{.*\} 0$/gm)).toHaveLength(2);
  expect((await at(3).scrape('/')).body).toContain('<h1>node3 has no quorum</h1>');
  await at(1).scrapeUntil(
    ({ value }) =>
      value('corosync_membership_members') === 2 &&
      value('corosync_quorum_quorate') === 1,
  );

  lab.heal();
  expect(await count()).toEqual(before.map((value) => value + 1));
});

test('a frozen Corosync is reported as down without stale state, and the exporter still exits on SIGTERM', async () => {
  await at(2).scrapeUntil(isHealthy);
  lab.node(2).freeze();
  // Only the first scrape waits for Corosync.
  const isDown = ({ value, durationMs }: Scrape) =>
    value('corosync_up') === 0 && durationMs < 500;
  const { body } = await at(2).scrapeUntil(isDown);
  expect(body).not.toMatch(
    /^corosync_(quorum_quorate|membership_member|votequorum_total|link_c)/m,
  );
  expect((await at(2).scrape('/')).body).toContain(
    'Corosync on node2 is not responding',
  );
  expect(await at(2).stop('SIGTERM')).toBe(0);
  exporters[1] = new Exporter(lab, 2);
  await waitForLog(2, 'Corosync is not responding');
  // Corosync records a scheduling delay from four fifths of its token timeout upwards.
  await sleep(3_000);
  lab.node(2).thaw();
  await at(2).scrapeUntil(
    (scrape) =>
      isHealthy(scrape) &&
      Number(scrape.value('corosync_scheduling_last_pause_seconds')) > 0.5,
  );
});

test('the exporter notices ten kills of Corosync without a scrape, reconnects, and leaks no descriptor', async () => {
  const connects = 'corosync_library_connects_total{library="cpg"}';
  const before = Number((await at(2).scrapeUntil(isHealthy)).value(connects));
  const { openFileCount } = at(2);
  for (let i = 0; i < 10; i += 1) {
    // This handles the events of the last round. If Corosync died while the exporter was
    // listing the CPG groups, that call would hang and the exporter would exit.
    await at(2).scrape();
    at(2).logLines.splice(0);
    await lab.node(2).kill();
    await waitForLog(2, 'Cannot connect to Corosync');
    await lab.node(2).start();
    await at(2).scrapeUntil(isUp);
    await at(2).scrapeUntil(isHealthy);
  }
  expect((await at(2).scrape()).value(connects)).toBe(before + 10);
  await expect.poll(() => at(2).openFileCount).toBeLessThanOrEqual(openFileCount);
});

test('with one third of the packets lost, the exporters do not make Corosync use a whole CPU', {
  tags: 'soak/corosync',
}, async () => {
  const match = 'udp dport 5405-5412 numgen random mod 100 < 33 drop';
  await lab.exec(3, 'nft', ['add table inet lab']);
  await lab.exec(3, 'nft', [
    'add chain inet lab input { type filter hook input priority 0; }',
  ]);
  await lab.exec(3, 'nft', [`add rule inet lab input ${match}`]);
  const [began, before] = [
    performance.now(),
    lab.nodes.map(({ cpuTimeMs }) => cpuTimeMs),
  ];
  while (performance.now() < began + 60_000) {
    for (const exporter of exporters) await exporter.scrape();
    await sleep(5_000);
  }
  const shares = lab.nodes.map(
    ({ cpuTimeMs }, i) => (cpuTimeMs - Number(before[i])) / (performance.now() - began),
  );
  await lab.exec(3, 'nft', ['delete table inet lab']);
  // A membership change can still stall a CPG call, but that is unlikely on two nodes.
  expect(shares.toSorted((a, b) => a - b)[1]).toBeLessThan(0.1);
});
