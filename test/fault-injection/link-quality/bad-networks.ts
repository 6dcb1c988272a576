import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { enableTwoNode } from '../../lab/corosync-conf.ts';
import {
  addRoundTripDelay,
  dropIncomingPackets,
  type LabCable,
  limitIncomingRate,
  lowerInterfaceMtu,
  sendBulkTraffic,
} from '../../lab/link-faults.ts';
import { pollUntil } from '../../lab/processes.ts';
import { assertNoNetworkAlertFired } from './healthy-networks.ts';
import { type ObservedLabCluster, selectNetworkAlerts } from './observed-cluster.ts';
import type { LinkQualityScenario } from './scenario.ts';

const NODE3: LabCable = { nodeid: 3, link: 0 };
const SLOW_NODE3 = 'firing CorosyncLinkSlow node link=0 node=node3';
const SHOW_PINGS = `corosync-cmapctl -m stats stats.knet | grep -E 'tx_ping_packets|rx_pong_packets|down_count'`;
const formatLogSearch = (cluster: ObservedLabCluster, nodeid: number): string =>
  `grep -E 'link: . is down|Token has not|not scheduled|Members (left|joined)' ${cluster.lab.node(nodeid).logFile} | tail -20`;

const enableEncryption = (text: string): string =>
  text.replace(/secauth: off[^}]*/, `secauth: on\n  key: ${'lab'.repeat(60)}\n`);

/** Scenarios that inject a network fault, expect the right alert, and repair the fault. */
export const badNetworkScenarios: Readonly<Record<string, LinkQualityScenario>> = {
  'flapping-two-nodes': {
    cluster: { nodes: 2, links: 2, configure: enableTwoNode },
    run: (cluster) => flapLink1OfNode2(cluster, 'pair link=1 peer=node1 node=node2'),
  },
  flapping: {
    cluster: { nodes: 3, links: 2 },
    run: (cluster) => flapLink1OfNode2(cluster, 'node link=1 node=node2'),
  },
  saturated: {
    cluster: { nodes: 3, links: 1, proxmox: true },
    async run(cluster) {
      const repair = await limitIncomingRate(cluster.lab, NODE3);
      for (let burst = 0; burst < 3; burst++) {
        await sendBulkTraffic(cluster.lab, 2, NODE3, 14);
        await sleep(26_000);
      }
      await cluster.runExporterCommand(1, 'check');
      assert(
        cluster.networkAlerts.includes('firing CorosyncNodeDroppingOut node=node3'),
      );
      for (const nodeid of [1, 2]) assert(!(await mayReboot(cluster, nodeid)));
      await cluster.diagnose(3, formatLogSearch(cluster, 3));
      await cluster.diagnose(3, 'ip -statistics -statistics link show link0');
      await repair();
      const cleared = await cluster.waitForNetworkAlerts([], 600);
      assert(await mayReboot(cluster, 2));
      return `reboots of node1 and node2 refused; cleared after ${cleared} s`;
    },
  },
  loss: { cluster: { nodes: 3, links: 1 }, run: (cluster) => losePackets(cluster, 10) },
  'low-loss': {
    cluster: { nodes: 3, links: 1 },
    run: (cluster) => losePackets(cluster, 2),
  },
  latency: {
    cluster: { nodes: 3, links: 1, proxmox: true },
    run: (cluster) => delayNode3(cluster, 50),
  },
  'latency-at-cap': {
    cluster: { nodes: 3, links: 1, proxmox: true },
    async run(cluster) {
      const key = 'stats.knet.node3.link0.latency_samples';
      const isAtCap = async (): Promise<boolean> => {
        const { stdout } = await cluster.lab.exec(1, 'corosync-cmapctl', [
          '-m',
          'stats',
          '-g',
          key,
        ]);
        return stdout.includes('= 2048');
      };
      assert(await pollUntil(isAtCap, 3_000_000, 30_000));
      await sleep(120_000);
      const before = assertNoNetworkAlertFired(cluster);
      return `before: ${before}. 8 ms: ${await delayNode3(cluster, 8)}. 50 ms: ${await delayNode3(cluster, 50)}`;
    },
  },
  'worsening-latency': {
    cluster: { nodes: 3, links: 1 },
    run: (cluster) =>
      warnBeforeMembershipChange(cluster, SLOW_NODE3, async () => {
        const repair = await addRoundTripDelay(cluster.lab, NODE3, 300);
        await sleep(60_000);
        return repair;
      }),
  },
  'worsening-flapping': {
    cluster: { nodes: 3, links: 1 },
    run: (cluster) =>
      warnBeforeMembershipChange(
        cluster,
        'firing CorosyncNetworkTrouble node link=0 node=node3',
        async () => {
          for (let flap = 0; flap < 4; flap++) {
            await interruptLink(cluster, NODE3, 1);
            await sleep(14_000);
          }
          return async () => {};
        },
      ),
  },
  mtu: { cluster: { nodes: 3, links: 2 }, run: lowerMtuOfNode2 },
  'mtu-encrypted': {
    cluster: { nodes: 3, links: 2, configure: enableEncryption },
    run: lowerMtuOfNode2,
  },
  'no-realtime-priority': {
    cluster: { nodes: 3, links: 1, proxmox: true },
    async run(cluster) {
      // As in a container. This is only meaningful while other work overloads the machine.
      for (const { nodeid, pid } of cluster.lab.nodes)
        await cluster.diagnose(nodeid, `chrt --all-tasks --other --pid 0 ${pid}`);
      await sleep(600_000);
      return assertNoNetworkAlertFired(cluster);
    },
  },
  'restarting-peer': {
    cluster: { nodes: 2, links: 1, configure: enableTwoNode },
    async run(cluster) {
      for (const how of ['kill', 'stop', 'kill', 'stop', 'kill', 'kill'] as const) {
        await cluster.lab.node(2)[how]();
        await sleep(12_000);
        await cluster.lab.node(2).start();
        await sleep(30_000);
      }
      return assertNoNetworkAlertFired(cluster);
    },
  },
  'paused-node': {
    cluster: { nodes: 3, links: 1, proxmox: true },
    async run(cluster) {
      // The short pauses take the links down, and the long ones also change the membership.
      for (const seconds of [2.5, 12, 2.5, 12, 2.5, 12, 2.5]) {
        cluster.lab.node(3).freeze();
        await sleep(1000 * seconds);
        cluster.lab.node(3).thaw();
        await sleep(30_000);
      }
      return assertNoNetworkAlertFired(cluster);
    },
  },
};

const mayReboot = async (
  cluster: ObservedLabCluster,
  nodeid: number,
): Promise<boolean> =>
  (await cluster.runExporterCommand(nodeid, 'may-reboot', '--dry-run')) === 0;

async function interruptLink(
  { lab }: ObservedLabCluster,
  cable: LabCable,
  seconds: number,
): Promise<void> {
  const repair = await dropIncomingPackets(lab, cable, 100);
  await sleep(1000 * seconds);
  await repair();
}

async function flapLink1OfNode2(
  cluster: ObservedLabCluster,
  subject: string,
): Promise<string> {
  for (let flap = 0; flap < 3; flap++) {
    if (flap > 0) await sleep(102_000);
    await interruptLink(cluster, { nodeid: 2, link: 1 }, 3);
  }
  const alert = `firing CorosyncNetworkTrouble ${subject}`;
  const fired = await cluster.waitForNetworkAlerts([alert], 60);
  await cluster.runExporterCommand(1, 'check', '--now');
  await cluster.diagnose(1, formatLogSearch(cluster, 1));
  assert(await mayReboot(cluster, 1));
  const cleared = await cluster.waitForNetworkAlerts([], 700);
  return `fired ${fired} s after the third flap; reboot allowed; cleared after ${cleared} s`;
}

async function losePackets(
  cluster: ObservedLabCluster,
  percent: number,
): Promise<string> {
  const repair = await dropIncomingPackets(cluster.lab, NODE3, percent);
  const alert = 'firing CorosyncNetworkTrouble node link=0 node=node3';
  const fired = await cluster.waitForNetworkAlerts([alert], 600);
  await sleep(120_000);
  await cluster.runExporterCommand(1, 'check', '--now');
  assert(!(await mayReboot(cluster, 2)));
  await cluster.diagnose(1, SHOW_PINGS);
  await cluster.diagnose(1, 'ping -q -c 200 -i 0.2 10.10.0.3');
  await repair();
  const cleared = await cluster.waitForNetworkAlerts([], 900);
  // Alerts also end if Corosync never finishes a membership change.
  await cluster.diagnose(1, `tail -15 ${cluster.lab.node(1).logFile}`);
  assert(await mayReboot(cluster, 2));
  return `fired after ${fired} s; reboot of node2 refused; cleared after ${cleared} s`;
}

async function delayNode3(
  cluster: ObservedLabCluster,
  delayMs: number,
): Promise<string> {
  const repair = await addRoundTripDelay(cluster.lab, NODE3, delayMs);
  const fired = await cluster.waitForNetworkAlerts([SLOW_NODE3], 120);
  await cluster.runExporterCommand(1, 'check');
  await cluster.diagnose(1, 'ping -q -c 10 10.10.0.3');
  await cluster.diagnose(
    1,
    `curl -s localhost:15405/metrics | grep '^corosync_link.*latency'`,
  );
  await repair();
  const cleared = await cluster.waitForNetworkAlerts([], 120);
  return `fired after ${fired} s, cleared after ${cleared} s`;
}

/** Degrades a link for a minute, and expects the alert by then, with the membership intact. */
async function warnBeforeMembershipChange(
  cluster: ObservedLabCluster,
  alert: string,
  degradeForOneMinute: () => Promise<() => Promise<void>>,
): Promise<string> {
  const countMemberships = (): Promise<string> =>
    cluster.diagnose(1, `grep -c 'Members left' ${cluster.lab.node(1).logFile}`);
  const before = await countMemberships();
  const [repair, fired] = await Promise.all([
    degradeForOneMinute(),
    cluster.waitForNetworkAlerts([alert], 60),
  ]);
  assert.equal(await countMemberships(), before);
  await repair();
  await interruptLink(cluster, NODE3, 15);
  assert.notEqual(await countMemberships(), before);
  return `fired after ${fired} s; node3 was cut off after 60 s`;
}

async function lowerMtuOfNode2(cluster: ObservedLabCluster): Promise<string> {
  const repair = await lowerInterfaceMtu(cluster.lab, { nodeid: 2, link: 1 }, 1200);
  const alert = 'firing CorosyncLinkMtuMismatch node link=1 node=node2';
  const fired = await cluster.waitForNetworkAlerts([alert], 360);
  await cluster.runExporterCommand(1, 'check');
  await cluster.diagnose(1, 'corosync-cfgtool -n');
  await cluster.diagnose(2, 'ip address show link1');
  await cluster.diagnose(1, 'ping -c 2 -W 1 -M do -s 1472 10.11.0.2');
  await repair();
  const cleared = await cluster.waitForNetworkAlerts([], 180);
  assert.deepEqual(
    selectNetworkAlerts(cluster.seenAlerts).filter((each) => each.startsWith('firing')),
    [alert],
  );
  return `fired after ${fired} s, cleared after ${cleared} s`;
}
