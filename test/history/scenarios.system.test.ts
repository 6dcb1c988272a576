// @module-tag soak/history

import { afterEach, beforeEach, expect, test } from 'vitest';
import {
  bootNodes,
  type ClusterStack,
  cutPower,
  startClusterStack,
} from '../lab/cluster-stack.ts';
import { createOptionsWithStateDir, Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import {
  EXCHANGE_TIMEOUT_MS,
  readDepartures,
  readEvents,
  readHistoryFile,
  readIncidentTitles,
  readLastHeartbeatTime,
  waitUntilRingIsStored,
} from './lab-history.ts';

// Failure scenarios on a real Corosync cluster. Each checks what the status pages and the
// metrics of the node failure alert report afterwards.
const ALL = [1, 2, 3];
let lab: Lab;
let site: ClusterStack;
beforeEach(async () => {
  lab = await Lab.up({ nodes: 3, links: 2 });
  site = await startClusterStack(lab);
  await waitUntilRingIsStored(lab, ALL, ALL);
});
afterEach(() => lab?.down());

const getExporter = (nodeid: number) => site.exporters[nodeid - 1] as Exporter;
/** Returns the titles of a node's events, oldest first. */
const readEventTitles = async (nodeid: number) =>
  (await readEvents(getExporter(nodeid))).map(({ text }) => text);
const expectIncidentOnEveryPage = async (title: RegExp) => {
  for (const id of ALL)
    await expect
      .poll(() => readIncidentTitles(getExporter(id)), { timeout: EXCHANGE_TIMEOUT_MS })
      .toContainEqual(expect.stringMatching(title));
};
const readCrashes = async (nodeid: number) =>
  (await readDepartures(getExporter(nodeid))).filter(({ kind }) => kind === 'crashed');
const failureAgeSeries = (id: number) =>
  `corosync_membership_node_loss_age_seconds{node_id="${id}",node="node${id}"}`;

test('a power failure of all nodes is reported on every node, also after an exporter restart', async () => {
  await cutPower(site, ...ALL);
  const bootedAt = Date.now();
  // Corosync starts before the exporter, so node2 is in a ring that only node1 records.
  for (const id of ALL) lab.node(id).reboot();
  await lab.node(2).start();
  await bootNodes(site, 1);
  await waitUntilRingIsStored(lab, [1], [1, 2]);
  await bootNodes(site, 3);
  await waitUntilRingIsStored(lab, [1, 3], ALL);
  site.exporters[1] = new Exporter(lab, 2, createOptionsWithStateDir(lab, 2));
  await expectIncidentOnEveryPage(/^All 3 nodes probably crashed or lost power$/);
  for (const nodeid of ALL) {
    const { value } = await getExporter(nodeid).scrape();
    for (const id of ALL)
      expect(value(failureAgeSeries(id))).toBeLessThan((Date.now() - bootedAt) / 1000);
    const lastJoin = (await readEvents(getExporter(nodeid))).findLast(({ text }) =>
      text.endsWith(' joined'),
    );
    for (const { time } of await readCrashes(nodeid))
      expect(time).toBeLessThan(lastJoin?.time ?? 0);
  }

  const listCrashed = async () => (await readCrashes(1)).map(({ node }) => node).sort();
  const before = await listCrashed();
  expect(before).toHaveLength(3);
  expect(await getExporter(1).stop('SIGTERM')).toBe(0);
  const restartedAt = Date.now();
  site.exporters[0] = new Exporter(lab, 1, createOptionsWithStateDir(lab, 1));
  await getExporter(1).scrapeUntil(seesAllPeers(lab));
  await expect.poll(listCrashed).toEqual(before);
  // The restart does not make the crashes look newly detected.
  const runningSeconds = (Date.now() - restartedAt) / 1000;
  const { value } = await getExporter(1).scrape();
  for (const id of ALL)
    expect(value(failureAgeSeries(id))).toBeGreaterThan(runningSeconds);
});

test('self-fencing after a switch failure is listed after the link failures and the loss of quorum', async () => {
  lab.partition([1], [2], [3]);
  for (const id of ALL) {
    await waitUntilRingIsStored(lab, [id], [id]);
    await expect
      .poll(() => readHistoryFile(lab, id), { timeout: EXCHANGE_TIMEOUT_MS })
      .toContain('"connected":false');
  }
  // A crash that no node saw is dated at the last heartbeat, which must follow the events.
  const storedAt = Date.now();
  for (const id of ALL)
    await expect.poll(() => readLastHeartbeatTime(lab, id)).toBeGreaterThan(storedAt);
  await cutPower(site, ...ALL);
  lab.heal();
  await bootNodes(site, ...ALL);
  await expectIncidentOnEveryPage(
    /^All 3 nodes were isolated, then reset or lost power/,
  );
  for (const id of ALL) {
    const titles = (await readEventTitles(id)).join('; ');
    expect(titles).toMatch(/Links? [^;]* down; .*then reset/);
    expect(titles).toMatch(/Quorum lost; .*then reset/);
  }
});

test('if two of three nodes crash at once, both are named', async () => {
  await cutPower(site, 2, 3);
  await waitUntilRingIsStored(lab, [1], [1]);
  await bootNodes(site, 2, 3);
  await expectIncidentOnEveryPage(/^node2 and node3 probably crashed/);
});

/** Returns the nodes that a node lists as shut down, and those that it lists as crashed. */
async function readReboots(nodeid: number) {
  const departures = await readDepartures(getExporter(nodeid));
  const list = (wanted: string) =>
    departures
      .filter(({ kind }) => kind === wanted)
      .map(({ node }) => Number(node.replace('node', '')))
      .sort();
  return { shutDown: list('shutDown'), crashed: list('crashed'), left: list('left') };
}

test('a planned reboot of one node, or of all nodes, is not reported as a failure', async () => {
  const shutDown: number[] = [];
  for (const nodes of [[3], ALL]) {
    for (const nodeid of nodes)
      expect(await getExporter(nodeid).stop('SIGTERM')).toBe(0);
    await Promise.all(nodes.map((nodeid) => lab.node(nodeid).stop()));
    await bootNodes(site, ...nodes);
    await waitUntilRingIsStored(lab, ALL, ALL);
    shutDown.push(...nodes);
    for (const id of ALL) {
      await expect
        .poll(() => readReboots(id))
        .toEqual({ shutDown: [...shutDown].sort(), crashed: [], left: [] });
      expect((await readEventTitles(id)).join()).not.toMatch(/unexpectedly|lost/);
      expect((await getExporter(id).scrape()).body).not.toMatch(
        /^corosync_membership_node_loss_age_seconds\{/m,
      );
    }
  }
});

test('stopping Corosync on one node after another is not reported as a failure', async () => {
  for (const [index, node] of lab.nodes.entries()) {
    await node.stop();
    const remaining = ALL.slice(index + 1);
    await waitUntilRingIsStored(lab, remaining, remaining);
  }
  for (const [index, node] of lab.nodes.entries()) {
    await node.start();
    const running = ALL.slice(0, index + 1);
    await waitUntilRingIsStored(lab, running, running);
  }
  for (const id of ALL) {
    await expect
      .poll(() => readReboots(id))
      .toEqual({ shutDown: ALL, crashed: [], left: [] });
    expect((await readEventTitles(id)).join()).not.toMatch(/unexpectedly|isolated/);
  }
});
