import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import {
  bootNodes,
  type ClusterStack,
  cutPower,
  startClusterStack,
} from '../lab/cluster-stack.ts';
import { createOptionsWithStateDir, Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

// Failure scenarios on a real Corosync cluster. Each checks what the status pages and the
// metrics of the node failure alert report afterwards.
let lab: Lab;
let site: ClusterStack;
beforeEach(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  site = await startClusterStack(lab);
  // Lets each exporter write its first heartbeat.
  await sleep(1_000);
});
afterEach(() => lab?.down());

const readHistory = async (nodeid: number) =>
  ((await site.exporters[nodeid - 1]?.scrape('/'))?.body ?? '')
    .replace(/^.*<section id="history">/s, '')
    .replace(/<[^>]+>/g, ' ')
    .replace(/\s+/g, ' ');
const expectOnEveryPage = (text: RegExp) =>
  Promise.all([1, 2, 3].map((id) => expect.poll(() => readHistory(id)).toMatch(text)));
const failureAgeSeries = (id: number) =>
  `corosync_membership_node_loss_age_seconds{node_id="${id}",node="node${id}"}`;

test('a power failure of all nodes is reported on every node, also after an exporter restart', async () => {
  await cutPower(site, 1, 2, 3);
  await sleep(2_000);
  await bootNodes(site, 1, 2, 3);
  await expectOnEveryPage(/History \d\d:\d\d All 3 nodes crashed/);
  for (const exporter of site.exporters) {
    const { value } = await exporter.scrape();
    for (const id of [1, 2, 3]) expect(value(failureAgeSeries(id))).toBeLessThan(120);
  }
  // Restarting an exporter must not change the history.
  const before = await readHistory(1);
  const ageBefore =
    (await site.exporters[0]?.scrape())?.value(failureAgeSeries(2)) ?? Number.NaN;
  expect(await site.exporters[0]?.stop('SIGTERM')).toBe(0);
  site.exporters[0] = new Exporter(lab, 1, createOptionsWithStateDir(lab, 1));
  await site.exporters[0]?.scrapeUntil(seesAllPeers(lab));
  const after = await readHistory(1);
  for (const line of before.split(/(?= \d\d:\d\d:\d\d )/))
    expect(after).toContain(line.replace(/ Recorded since.*/, ''));
  expect(
    (await site.exporters[0]?.scrape())?.value(failureAgeSeries(2)),
  ).toBeGreaterThan(ageBefore);
});

test('self-fencing after a switch failure is listed after the link failures and the loss of quorum', async () => {
  lab.partition([1], [2], [3]);
  for (const exporter of site.exporters)
    await exporter.scrapeUntil(({ value }) => value('corosync_quorum_quorate') === 0);
  await sleep(3_000);
  await cutPower(site, 1, 2, 3);
  lab.heal();
  await bootNodes(site, 1, 2, 3);
  await expectOnEveryPage(
    /All 3 nodes crashed .* Links? .* down .* Quorum lost .* All 3 nodes crashed/,
  );
});

test('if two of three nodes crash at once, both are named', async () => {
  await cutPower(site, 2, 3);
  await site.exporters[0]?.scrapeUntil(
    ({ value }) => value('corosync_quorum_quorate') === 0,
  );
  await bootNodes(site, 2, 3);
  await expectOnEveryPage(/node2 and node3 crashed/);
});

test('a planned reboot of one node, or of all nodes, is not reported as a failure', async () => {
  for (const nodes of [[3], [1, 2, 3]]) {
    for (const nodeid of nodes)
      expect(await site.exporters[nodeid - 1]?.stop('SIGTERM')).toBe(0);
    await Promise.all(nodes.map((nodeid) => lab.node(nodeid).stop()));
    await bootNodes(site, ...nodes);
    for (const exporter of site.exporters)
      await exporter.scrapeUntil(seesAllPeers(lab));
    await sleep(2_000);
    for (const id of [1, 2, 3]) {
      expect(await readHistory(id)).not.toMatch(/crashed|left unexpectedly|lost/);
      expect((await site.exporters[id - 1]?.scrape())?.body).not.toMatch(
        /^corosync_membership_node_loss_age_seconds\{/m,
      );
    }
  }
});

test('stopping Corosync on one node after another is not reported as a failure', async () => {
  for (const node of lab.nodes) {
    await node.stop();
    await sleep(3_000);
  }
  for (const node of lab.nodes) {
    await node.start();
    await sleep(3_000);
  }
  await expectOnEveryPage(
    /History \d\d:\d\d node3 left, node1 and node2 were shut down/,
  );
  for (const id of [1, 2, 3])
    expect(await readHistory(id)).not.toMatch(/crashed|unexpectedly|isolated/);
});
