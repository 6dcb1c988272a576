// @module-tag soak/links

import { afterAll, beforeAll, expect, test } from 'vitest';
import { listAlertsInMetrics } from '../../../fault-injection/link-quality/observed-cluster.ts';
import { type ClusterStack, startClusterStack } from '../../../lab/cluster-stack.ts';
import { Lab } from '../../../lab/lab.ts';
import {
  addRoundTripDelay,
  dropIncomingPackets,
  lowerInterfaceMtu,
} from '../../../lab/link-faults.ts';

const POLLING = { interval: 2_000, timeout: 300_000 };

let lab: Lab;
let stack: ClusterStack;
beforeAll(async () => {
  // Link 0 stays healthy, and carries the exporters' reports.
  const configure = (text: string) =>
    text.replace('version: 2', 'version: 2\n  knet_pmtud_interval: 5');
  lab = await Lab.up({ nodes: 3, links: 4, configure });
  stack = await startClusterStack(lab);
});
afterAll(() => lab?.down());

/** Lists the pending and firing alerts of all exporters, without their state. */
async function listAlerts(): Promise<string[]> {
  const scrapes = await Promise.all(
    stack.exporters.map((exporter) => exporter.scrape()),
  );
  return scrapes
    .flatMap(({ body }) => listAlertsInMetrics(body))
    .map((alert) => alert.replace(/^\w+ /, ''));
}

test('three simultaneous network faults are each assigned to their node and link', {
  timeout: 700_000,
}, async () => {
  const slow = 'CorosyncLinkSlow node link=1 node=node3';
  const unstable = 'CorosyncNetworkTrouble node link=2 node=node2';
  const smallMtu = 'CorosyncLinkMtuMismatch node link=3 node=node1';
  const repairDelay = await addRoundTripDelay(lab, { nodeid: 3, link: 1 }, 300);
  await dropIncomingPackets(lab, { nodeid: 2, link: 2 }, 15);
  await lowerInterfaceMtu(lab, { nodeid: 1, link: 3 }, 1200);
  await expect
    .poll(listAlerts, POLLING)
    .toEqual(expect.arrayContaining([slow, unstable, smallMtu]));

  await repairDelay();
  await expect.poll(listAlerts, POLLING).not.toContain(slow);
});
