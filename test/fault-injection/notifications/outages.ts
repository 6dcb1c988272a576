import { setTimeout as sleep } from 'node:timers/promises';
import { bootNodes, cutPower } from '../../lab/cluster-stack.ts';
import { rejectCorosyncPackets } from '../../lab/link-faults.ts';
import { editConfig, shutDown, startExporter } from '../actions.ts';
import {
  DELIVERY_SECONDS,
  expectDelivery,
  expectResolution,
  expectWithin,
  type NotificationScenario,
  type NotifyingCluster,
  waitSeconds,
} from './scenario.ts';

const QUORUM_LOST = 'CorosyncQuorumLost';
const INTERVAL_MS = 15_000;
/** The required time from a loss of power to the page, if one node keeps running. */
const PAGE_SECONDS = 75;
/** The same time if none does. */
const SILENT_PAGE_SECONDS = 100;
/** The same time from a firewall rule that cuts a node off. */
const FIREWALL_PAGE_SECONDS = 175;
/** The required time from the return of quorum to the end of its alert. */
const RESOLUTION_SECONDS = 35;
/** How much longer the alert lasts if a node stays away, so that CorosyncNodeMissing arrives first. */
const OVERLAP_SECONDS = 45;

/** Sleeps until `phaseSeconds` after a scrape of node1. */
async function waitForScrapePhase(
  { prometheus }: NotifyingCluster,
  phaseSeconds: number,
): Promise<void> {
  const [scrape] = await prometheus.query('timestamp(up{instance="node1"})');
  if (scrape === undefined) throw new Error('Prometheus has not scraped node1');
  const offsetMs = (1000 * (scrape.value + phaseSeconds) - Date.now()) % INTERVAL_MS;
  await sleep((offsetMs + INTERVAL_MS) % INTERVAL_MS);
}

/** Cuts the power of node2 and node3 for 100 s, and then boots the nodes in `returning`. */
async function loseMajority(
  cluster: NotifyingCluster,
  returning: readonly number[] = [2, 3],
): Promise<void> {
  const { site, prometheus, begin } = cluster;
  const endLoss = begin({ kind: 'quorum lost', pagedWithinSeconds: PAGE_SECONDS });
  await cutPower(site, 2, 3);
  await waitSeconds(100);
  // A refused connection would let Prometheus notice a power loss sooner than in reality.
  const timeouts = await prometheus.query('up == 0 and scrape_duration_seconds > 9');
  if (timeouts.length !== 2)
    throw new Error('The scrapes of the nodes without power did not time out');
  endLoss();
  await bootNodes(site, ...returning);
  await site.lab.waitForQuorum(1);
  const overlapSeconds = returning.length < 2 ? OVERLAP_SECONDS : 0;
  await expectResolution(cluster, QUORUM_LOST, RESOLUTION_SECONDS + overlapSeconds);
}

const createMajorityLoss = (phaseSeconds: number): NotificationScenario => ({
  name: `outage: a warning is open, and two of three nodes lose power ${phaseSeconds} s after a scrape`,
  estimatedSeconds: 200,
  setup: { overrides: { CorosyncLinkDown: '1s' } },
  forbiddenAlerts: ['CorosyncNodeWithoutQuorum', 'CorosyncProblem'],
  async play(cluster) {
    cluster.site.lab.setLink(1, 1, 'down');
    await expectDelivery(cluster, 'CorosyncLinkDown', 30 + DELIVERY_SECONDS);
    await waitForScrapePhase(cluster, phaseSeconds);
    await loseMajority(cluster);
  },
});

/**
 * Cuts the power of all nodes, and boots one group of them every 140 s, so that the slowest setup
 * has paged before. node3 stays away.
 */
const createTotalLoss = (
  recovery: string,
  ...groups: readonly (readonly number[])[]
): NotificationScenario => ({
  name: `outage: all nodes lose power, and two return ${recovery}`,
  estimatedSeconds: 140 * groups.length + 150,
  async play(cluster) {
    const { site, begin } = cluster;
    begin({ kind: 'node away', node: 'node3' });
    const endLoss = begin({
      kind: 'quorum lost',
      pagedWithinSeconds: SILENT_PAGE_SECONDS,
    });
    await cutPower(site, 1, 2, 3);
    for (const nodeids of groups) {
      await waitSeconds(140);
      await bootNodes(site, ...nodeids);
    }
    endLoss();
    await waitSeconds(150);
    await expectDelivery(cluster, 'CorosyncNodeMissing node3', DELIVERY_SECONDS);
  },
});

/** Closes the firewall of some nodes, and waits for the critical alert about them. */
const createFirewallFault = (
  transport: 'knet' | 'udp' | 'udpu',
  nodeids: readonly number[],
  alert: string,
): NotificationScenario => ({
  name: `outage: a firewall on ${nodeids.length} of 3 nodes rejects the packets of ${transport}`,
  estimatedSeconds: FIREWALL_PAGE_SECONDS,
  setup: transport === 'knet' ? {} : { transport },
  forbiddenAlerts: ['CorosyncNetworkTrouble'],
  async play(cluster) {
    await Promise.all(nodeids.map((id) => rejectCorosyncPackets(cluster.site.lab, id)));
    await expectDelivery(cluster, alert, FIREWALL_PAGE_SECONDS);
    await expectWithin(cluster, 5, 'a page in all setups', () =>
      [...cluster.alertmanagers.values()].every(
        (each) => each.listIncidents().length > 0,
      ),
    );
  },
});

const setConfigVersion = (version: number) => (text: string) =>
  text.replace(
    /totem \{\n(.*config_version.*\n)?/,
    `totem {\n  config_version: ${version}\n`,
  );

/** Losses of quorum and of nodes, during which one alert takes over from another. */
export const outageScenarios: readonly NotificationScenario[] = [
  ...[0, 5, 10].map(createMajorityLoss),
  ...[0, 5, 10].map(
    (phaseSeconds): NotificationScenario => ({
      name: `outage: with a global of one minute, two of three nodes lose power ${phaseSeconds} s after a scrape`,
      estimatedSeconds: 150,
      setup: { globalInterval: '1m' },
      async play(cluster) {
        await waitForScrapePhase(cluster, phaseSeconds);
        await loseMajority(cluster);
      },
    }),
  ),
  createFirewallFault('udpu', [3], 'CorosyncSyncStuck node3'),
  createFirewallFault('udpu', [1, 2, 3], 'CorosyncSyncStuck'),
  createFirewallFault('udp', [1, 2, 3], 'CorosyncSyncStuck'),
  createFirewallFault('knet', [3], 'CorosyncNodeWithoutQuorum node3'),
  createFirewallFault('knet', [1, 2, 3], QUORUM_LOST),
  createTotalLoss('together', [1, 2]),
  createTotalLoss('in turn', [1], [2]),
  {
    name: 'outage: two nodes lose power and return in turn, and lose it again after ten minutes',
    estimatedSeconds: 780,
    async play(cluster) {
      const tenMinutes = waitSeconds(600);
      const endAbsence = cluster.begin({ kind: 'node away', node: 'node3' });
      await loseMajority(cluster, [2]);
      await waitSeconds(180);
      endAbsence();
      await bootNodes(cluster.site, 3);
      await tenMinutes;
      await loseMajority(cluster);
      await waitSeconds(45);
    },
  },
  {
    name: 'outage: a power failure, and then a link that flaps until 20 minutes have passed',
    estimatedSeconds: 1200,
    async play(cluster) {
      const { lab } = cluster.site;
      const endAtMs = Date.now() + 1_200_000;
      await loseMajority(cluster);
      while (Date.now() < endAtMs) {
        lab.setLink(2, 1, 'down');
        await waitSeconds(10);
        lab.setLink(2, 1, 'up');
        await waitSeconds(30);
      }
      await expectDelivery(cluster, 'CorosyncNetworkTrouble', 0);
    },
  },
  {
    name: 'outage: an isolated Proxmox VE node is reset by its watchdog, and stays away',
    estimatedSeconds: 450,
    setup: { proxmox: true },
    forbiddenAlerts: [QUORUM_LOST],
    async play(cluster) {
      const { site, begin } = cluster;
      begin({ kind: 'node away', node: 'node2' });
      site.lab.partition([1, 3], [2]);
      await waitSeconds(66);
      await cutPower(site, 2);
      site.lab.heal();
      await expectDelivery(
        cluster,
        'CorosyncNodeMissing node2',
        300 + DELIVERY_SECONDS,
      );
      await waitSeconds(DELIVERY_SECONDS);
    },
  },
  {
    name: 'outage: Corosync exits at boot over an outdated corosync.conf',
    estimatedSeconds: 110,
    async play(cluster) {
      const { site } = cluster;
      await editConfig(site, [1, 2, 3], setConfigVersion(1));
      await shutDown(site, 3);
      await editConfig(site, [1, 2], setConfigVersion(2));
      site.lab.node(3).reboot();
      await site.lab.exec(3, 'timeout', ['60', 'corosync', '-f']);
      startExporter(site, 3);
      await expectDelivery(cluster, 'CorosyncDown node3', 30 + DELIVERY_SECONDS);
    },
  },
];
