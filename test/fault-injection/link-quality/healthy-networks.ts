import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { bootNodes } from '../../lab/cluster-stack.ts';
import { addRoundTripDelay } from '../../lab/link-faults.ts';
import { type ObservedLabCluster, selectNetworkAlerts } from './observed-cluster.ts';
import type { LinkQualityScenario } from './scenario.ts';

const DURATION_MS = 3_600_000;
/** From less than the token timeout to several readings of the link counters. */
const DOWNTIMES_SECONDS = [1, 8, 20, 45];
const SECONDS_BETWEEN_REBOOTS = 60;

/** Scenarios of an hour each, in which no alert about the network may fire. */
export const healthyNetworkScenarios: Readonly<Record<string, LinkQualityScenario>> = {
  'rolling-reboots': {
    cluster: { nodes: 3, links: 2, proxmox: true },
    async run(cluster) {
      const startedAt = performance.now();
      let reboots = 0;
      for (; performance.now() - startedAt < DURATION_MS; reboots++) {
        await sleep(1000 * SECONDS_BETWEEN_REBOOTS);
        // A reboot clears a node's measurements. In the second half, node1 accumulates them.
        const sparesNode1 = performance.now() - startedAt > DURATION_MS / 2;
        const nodeid = sparesNode1 ? 2 + (reboots % 2) : 1 + (reboots % 3);
        await cluster.stack.exporters[nodeid - 1]?.stop('SIGTERM');
        await cluster.lab.node(nodeid).stop();
        // A stopped Corosync causes ICMP errors at its peers, and a stopped machine ARP failures.
        const deadLinks = reboots % 8 < 4 ? [] : [0, 1];
        for (const link of deadLinks) cluster.lab.setLink(nodeid, link, 'down');
        await sleep(
          1000 * (DOWNTIMES_SECONDS[reboots % DOWNTIMES_SECONDS.length] ?? 0),
        );
        for (const link of deadLinks) cluster.lab.setLink(nodeid, link, 'up');
        await bootNodes(cluster.stack, nodeid);
        await cluster.lab.waitForMembership(nodeid, [1, 2, 3]);
      }
      return `${reboots} reboots; ${assertNoNetworkAlertFired(cluster)}`;
    },
  },
  stretched: {
    cluster: {
      nodes: 3,
      links: 1,
      pacemaker: true,
      configure: (text) => text.replace('version: 2', 'version: 2\n  token: 10000'),
    },
    async run(cluster) {
      await addRoundTripDelay(cluster.lab, { nodeid: 3, link: 0 }, 20);
      await sleep(DURATION_MS);
      return assertNoNetworkAlertFired(cluster);
    },
  },
};

/** Throws if an alert about the network has fired. Otherwise, it describes the run so far. */
export function assertNoNetworkAlertFired({
  seenAlerts,
  latenciesSeconds,
}: ObservedLabCluster): string {
  const alerts = selectNetworkAlerts(seenAlerts);
  assert.deepEqual(
    alerts.filter((alert) => alert.startsWith('firing')),
    [],
  );
  const sortedMs = latenciesSeconds.map((each) => 1000 * each).sort((a, b) => a - b);
  const [median, highest] = [sortedMs[sortedMs.length >> 1], sortedMs.at(-1)];
  const aboveLimit = sortedMs.filter((each) => each > 5).length;
  return `no alert fired; pending: ${alerts.join(', ') || 'none'}; ${sortedMs.length} latency values, median ${median?.toFixed(2)} ms, highest ${highest?.toFixed(1)} ms, ${aboveLimit} above 5 ms`;
}
