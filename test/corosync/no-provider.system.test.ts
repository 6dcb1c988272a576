// @module-tag soak/corosync

import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, seesAllPeers } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';

let lab: Lab;
let exporters: Exporter[];
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  for (const node of lab.nodes) await node.stop();
  for (const node of lab.nodes)
    node.configure((text) => text.replace(/ *provider: \w+\n/, ''));
  for (const node of lab.nodes) await node.start();
  exporters = await Exporter.startOnAllNodes(lab);
  for (const exporter of exporters) await exporter.scrapeUntil(seesAllPeers(lab));
});
afterAll(() => lab?.down());

/** Lists, for each exporter, the nodes that it reports as having left unexpectedly. */
const listVanishedNodes = (): Promise<string[][]> =>
  Promise.all(
    exporters.map(async (exporter) => {
      const { body } = await exporter.scrape();
      const pattern =
        /^corosync_health_check\{check="CorosyncNodeVanished".*?,node="(\w+)"/gm;
      return Array.from(body.matchAll(pattern), ([, node]) => `${node}`).sort();
    }),
  );

test('without a quorum provider, each side of a split reports the other, and afterwards all name the smaller one', async () => {
  lab.partition([1], [2, 3]);
  await expect
    .poll(listVanishedNodes, { timeout: 60_000 })
    .toEqual([['node2', 'node3'], ['node1'], ['node1']]);
  lab.heal();
  // The histories are exchanged once the network is calm. A node does not report its own isolation.
  await expect
    .poll(listVanishedNodes, { timeout: 150_000, interval: 1_000 })
    .toEqual([[], ['node1'], ['node1']]);
}, 240_000);
