import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { bootNodes, type ClusterStack, cutPower } from '../lab/cluster-stack.ts';
import { Exporter } from '../lab/exporter.ts';
import {
  addRoundTripDelay,
  dropIncomingPackets,
  limitIncomingRate,
  sendBulkTraffic,
} from '../lab/link-faults.ts';
import type { UserReportScenario } from './scenario.ts';

/** The time for the simulated /etc/pve to be written, and for proxmox-status to read it. */
const PVE_UPDATE_MS = 20_000;

const LIBRARY_PATH = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url));
/** JavaScript that joins the CPG group of pmxcfs. */
const PMXCFS_SCRIPT = `
  const { Cpg, DispatchMode } = await import(process.argv[1]);
  const cpg = await Cpg.connect();
  await cpg.join('pve_dcdb_v1');
  await cpg.dispatchWaiting(DispatchMode.CS_DISPATCH_BLOCKING);`;

const startPmxcfs = ({ lab }: ClusterStack, nodeid: number): ChildProcess =>
  lab.spawn(
    nodeid,
    process.execPath,
    ['--input-type=module', '-e', PMXCFS_SCRIPT, LIBRARY_PATH],
    { stdio: 'ignore' },
  );

/** Starts guests outside HA on a node, from VMID 200 up, and waits until the exporters can see them. */
async function startUnmanagedGuests(
  { haManager }: ClusterStack,
  node: string,
  count: number,
): Promise<void> {
  for (let vmid = 200; vmid < 200 + count; vmid += 1) {
    haManager.unmanagedGuests[`vm:${vmid}`] = node;
    haManager.conditions[vmid] = 'running';
  }
  await sleep(PVE_UPDATE_MS);
}

async function shutDown(
  { lab, exporters }: ClusterStack,
  nodeid: number,
): Promise<void> {
  await lab.node(nodeid).stop();
  await exporters[nodeid - 1]?.stop('SIGTERM');
}

/** Boots a node whose Corosync may exit at once. */
async function bootBrokenNode(site: ClusterStack, nodeid: number): Promise<void> {
  const { lab, exporters, createExporterOptions } = site;
  lab.node(nodeid).reboot();
  await lab
    .node(nodeid)
    .start()
    .catch(() => undefined);
  exporters[nodeid - 1] = new Exporter(lab, nodeid, createExporterOptions(lab, nodeid));
}

/** The reports by name. README.md describes each one. */
export const userReportScenarios: Readonly<Record<string, UserReportScenario>> = {
  'large-cluster': {
    source: 'https://github.com/corosync/corosync/issues/705',
    usesHa: true,
    knownLimit: 'The timeouts add up to 43.8 s, just below the limit of Proxmox VE.',
    // The default token timeout of 28 nodes.
    configure: (text) =>
      text.replace('version: 2', '$&\n  token: 19900\n  token_coefficient: 0'),
    play: (_, expectChecks) =>
      expectChecks({ matching: /^ProxmoxTokenTimeoutTooLong/ }),
  },
  'swapped-cards': {
    source: 'https://github.com/corosync/corosync/issues/750',
    knownLimit: 'Linux answers on either card, so all links work until a card fails.',
    links: 2,
    usesHa: true,
    tolerated:
      /^Corosync(Node|Link|Network|Sync|OneVote)|^Proxmox(GuestDown vm:103|GuestDown\/\w+ vm:103|Failover|NoQuorumMargin)/,
    async play({ run }, expectChecks) {
      await run(
        3,
        'ip address flush dev link0; ip address flush dev link1',
        'ip address add 10.10.0.3/24 dev link1; ip address add 10.11.0.3/24 dev link0',
      );
      await expectChecks({
        reportedBy: 1,
        matching: /^Corosync(Node|Link|Network).* node3/,
      });
    },
  },
  'old-configuration': {
    source: 'https://github.com/corosync/corosync/issues/701',
    usesHa: false,
    configure: (text) => text.replace('version: 2', '$&\n  config_version: 1'),
    // Before its Corosync exits, node3 is briefly alone. If that is seen, the check is held.
    tolerated:
      /^CorosyncOneVoteFromQuorumLoss|^Corosync(NodeVanished|NodeWithoutQuorum) node3/,
    async play(site, expectChecks) {
      await shutDown(site, 3);
      for (const nodeid of [1, 2])
        site.lab
          .node(nodeid)
          .configure((text) => text.replace('config_version: 1', 'config_version: 9'));
      await site.run(1, 'corosync-cfgtool -R');
      await bootBrokenNode(site, 3);
      await expectChecks(
        { reportedBy: 1, matching: /^CorosyncNodeMissing node3/ },
        { reportedBy: 3, matching: /^CorosyncDown/ },
      );
    },
  },
  'no-watchdog': {
    source: 'https://github.com/jiangcuo/pxvirt/issues/179',
    usesHa: false,
    tolerated: /^ProxmoxGuestQueued/,
    async play({ haManager }, expectChecks) {
      haManager.alive = false;
      haManager.write('ha/manager_status', {});
      haManager.write('ha/resources.cfg', 'vm: 100\n\tstate started\n');
      await expectChecks({ matching: /^ProxmoxHaDown\/manager/ });
    },
  },
  'storage-plugin': {
    source: 'https://github.com/TheGrandWazoo/freenas-proxmox/issues/179',
    usesHa: true,
    async play({ haManager }, expectChecks) {
      haManager.conditions[102] = 'stopped';
      haManager.set('vm:102', { state: 'error', running: 0 });
      await expectChecks({ matching: /^ProxmoxGuestDown\/error vm:102/ });
    },
  },
  'hung-card': {
    source: 'https://portfolio-aaf.pages.dev/homelab-highlights',
    usesHa: false,
    tolerated:
      /^CorosyncOneVoteFromQuorumLoss|^CorosyncNode(Vanished|WithoutQuorum) node3/,
    async play(site, expectChecks) {
      await startUnmanagedGuests(site, 'node3', 3);
      // The transmit queue hangs, and the carrier stays up.
      await site.run(
        3,
        "nft 'add table inet hang; add chain inet hang out { type filter hook output priority 0; }; add rule inet hang out oifname link0 drop'",
      );
      site.haManager.nodes.node3 = 'unknown';
      await expectChecks(
        { reportedBy: 1, matching: /^CorosyncNodeMissing node3/ },
        { reportedBy: 1, matching: /^ProxmoxGuestsOutsideHaDown.* node3/ },
      );
    },
  },
  'renamed-card': {
    source:
      'https://richhacks.pages.dev/posts/how-one-nic-took-down-my-proxmox-cluster/',
    nodes: 2,
    usesHa: false,
    tolerated: /^CorosyncNodeMissing/,
    async play(site, expectChecks) {
      await shutDown(site, 2);
      await site.run(2, 'ip address flush dev link0');
      await bootBrokenNode(site, 2);
      await expectChecks(
        { reportedBy: 1, matching: /^CorosyncNodeWithoutQuorum/ },
        { reportedBy: 2, matching: /^Corosync(Down|NodeWithoutQuorum)/ },
      );
    },
  },
  'guests-stay-down': {
    source: 'https://docs.herro.me/incidents/2026-04-13-alerting-blackout-cascade/',
    nodes: 2,
    usesHa: true,
    tolerated: /^Proxmox(NoQuorumMargin|FailoverNotReady)/,
    async play(site, expectChecks) {
      await startUnmanagedGuests(site, 'node2', 8);
      await cutPower(site, 2);
      await site.lab.waitForMembership(1, [1], false);
      for (let vmid = 201; vmid < 208; vmid += 1)
        site.haManager.conditions[vmid] = 'stopped';
      await sleep(PVE_UPDATE_MS);
      await bootNodes(site, 2);
      await expectChecks(
        { reportedBy: 1, matching: /^CorosyncNodeVanished node2/ },
        { reportedBy: 1, matching: /^ProxmoxGuestsOutsideHaDown.* node2/ },
      );
    },
  },
  'mobile-network': {
    source: 'https://homeserver.pt/?p=885',
    usesHa: false,
    tolerated:
      /^Corosync(LinkSlow|NetworkTrouble|NodeVanished|NodeDroppingOut).* node3/,
    async play({ lab }, expectChecks) {
      const cable = { nodeid: 3, link: 0 };
      await addRoundTripDelay(lab, cable, 40);
      await expectChecks({ matching: /^CorosyncLinkSlow.* node3/ });
      await limitIncomingRate(lab, cable);
      for (let backup = 0; backup < 3; backup += 1) {
        await sendBulkTraffic(lab, 2, cable, 14);
        await sleep(26_000);
      }
      await expectChecks({
        matching: /^Corosync(NodeDroppingOut|NetworkTrouble).* node3/,
      });
    },
  },
  'no-pve-cluster': {
    source:
      'https://github.com/homeiac/home/blob/c5b87cf06f2fa0b36587828243e7be08ff86abbf/docs/rca/2026-01-01-chief-horse-pve-cluster-stopped.md',
    usesHa: false,
    tolerated: /^CorosyncCpgGroupIncomplete.* node3/,
    async play(site, expectChecks) {
      for (const nodeid of [1, 2]) startPmxcfs(site, nodeid);
      await shutDown(site, 3);
      site.haManager.writeOnNode(3, '.members', '');
      await sleep(PVE_UPDATE_MS);
      await bootNodes(site, 3);
      // The operator must be sent to the stopped service, and not to another cause.
      await expectChecks({
        reportedBy: 3,
        matching: /^ProxmoxHaDown\/unresponsive node3/,
      });
    },
  },
  'token-timeouts': {
    source:
      'https://github.com/festion/mcp-servers/blob/3f30dcf7332fa5e5ecd817ff12c90e0cada9f7ff/docs/traefik/SESSION_SUMMARY_2025-11-09.md',
    usesHa: true,
    tolerated: /^Corosync(NodeVanished|NetworkTrouble).* node2/,
    async play({ lab }, expectChecks) {
      for (let outage = 0; outage < 2; outage += 1) {
        const repair = await dropIncomingPackets(lab, { nodeid: 2, link: 0 }, 100);
        await lab.waitForMembership(1, [1, 3]);
        await repair();
        await lab.waitForMembership(1, [1, 2, 3]);
        await sleep(40_000);
      }
      await expectChecks({ reportedBy: 1, matching: /^CorosyncNodeDroppingOut node2/ });
    },
  },
  'ha-masked': {
    source:
      'https://forum.proxmox.com/threads/getting-rid-of-watchdog-emergency-node-reboot.136789/',
    usesHa: false,
    async play(site, expectChecks) {
      const { haManager } = site;
      haManager.alive = false;
      for (const { name } of site.lab.nodes) haManager.deadLrms.add(name);
      await startUnmanagedGuests(site, 'node1', 10);
      // A status counts as dead after 30 s.
      await sleep(30_000);
      await expectChecks();
    },
  },
};
