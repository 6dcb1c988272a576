import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bootNodes, type ClusterStack, cutPower } from '../lab/cluster-stack.ts';
import { Exporter } from '../lab/exporter.ts';
import type { Lab } from '../lab/lab.ts';
import { startQdevice } from '../lab/qdevice.ts';
import {
  editConfig,
  rebootCleanly,
  restartExporters,
  startExporters,
} from './actions.ts';
import { blockedByCrashLoop, blockedByPacketLoss } from './blocked-cluster.ts';
import type { Fault } from './fault.ts';
import { rollingRestartWithQdevice } from './rolling-restart.ts';

const HOUR_MS = 3_600_000;
/** The delay of the check CorosyncNodeWithoutQuorum. */
const QUORUM_DELAY_MS = 20_000;

const NODE3_VANISHED = 'CorosyncNodeVanished node3';
/** When a split into three heals, two nodes can have quorum a second before the third. */
const LATE_TO_REJOIN = ['CorosyncNodeWithoutQuorum', 'CorosyncNodeMissing'];

/**
 * Each cycle of flapQuorum() takes about 25 s, and blocks the clients of all nodes for eight of
 * them. This alert fires if the cycles are quick enough to block half of the time.
 */
const RECURRING_CHANGES = 'CorosyncSyncStuck';

/** Replaces a text in corosync.conf on these nodes, and reloads the configuration. */
const editAndReload = (
  site: ClusterStack,
  nodeids: readonly number[],
  from: string,
  to: string,
): Promise<void> => editConfig(site, nodeids, (text) => text.replace(from, to));

/** Partitions and heals the network repeatedly. node3 is without quorum for under 20 s each time. */
async function flapQuorum(lab: Lab, ...groups: readonly number[][]): Promise<void> {
  // The durations vary, so that the cycle does not stay in phase with the scrapes.
  for (const partitionSeconds of [10, 7, 11, 8, 10, 9, 11, 8]) {
    lab.partition(...groups);
    await lab.waitForMembership(3, [3], false);
    const lostAtMs = Date.now();
    await sleep(1000 * partitionSeconds);
    lab.heal();
    await lab.waitForMembership(3, [1, 2, 3]);
    if (Date.now() - lostAtMs >= QUORUM_DELAY_MS)
      throw new Error('An outage lasted longer than the delay of the quorum check');
    await sleep(5_000);
  }
}

/** A container has a /run of its own, without Corosync's PID file. */
const WITH_EMPTY_RUN = [
  'unshare',
  '--mount',
  'sh',
  '-c',
  'mount -t tmpfs tmpfs /run && exec "$@"',
  'container',
];

/** Replaces the exporter on node3 with one that runs as in a container. */
async function moveIntoContainer({
  lab,
  exporters,
  createExporterOptions,
}: ClusterStack): Promise<void> {
  await exporters[2]?.stop('SIGTERM');
  exporters[2] = new Exporter(lab, 3, createExporterOptions(lab, 3), WITH_EMPTY_RUN);
}

/** Restarts Corosync without a pause, as systemctl does, so that no read finds its PID file missing. */
const RESTART_AT_ONCE = `pid=$(cat /run/corosync.pid); corosync-cfgtool -H --force
  while grep -qs '^State:.[^Z]' /proc/$pid/status; do sleep 0.01; done
  corosync >/dev/null 2>&1`;

/** Reads until a series has a value. Prometheus meets a check that fires for seconds only now and then. */
async function readWithoutPage(
  exporter: Exporter,
  series: string,
  expected: number,
  intervalMs = 200,
): Promise<void> {
  await exporter.scrapeUntil(
    ({ body, value }) => {
      const [page] =
        /\{check="\w+",state="firing",severity="critical"/.exec(body) ?? [];
      if (page) throw new Error(`node${exporter.nodeid} has ${page}`);
      return value(series) === expected;
    },
    120_000,
    intervalMs,
  );
}

const getCorosyncStateDirectory = (lab: Lab, nodeid: number): string =>
  join(lab.directory, `node${nodeid}`, 'state');

/** Returns a command that makes a node drop the packets that match an nftables expression. */
const dropPackets = (hook: 'input' | 'output', match: string): string =>
  `nft 'add table ip lab; add chain ip lab faulty { type filter hook ${hook} priority 0; }; add rule ip lab faulty ${match} drop'`;
const STOP_DROPPING_PACKETS = 'nft delete table ip lab';

/** Faults of nodes, the network, Corosync and the exporters, and planned restarts. */
export const corosyncFaults = {
  nodeCrash: {
    name: 'a node crashes, and returns after 100 s',
    pacemaker: true,
    repeatWithSlowScrapes: true,
    requiredAlerts: [NODE3_VANISHED],
    firesWithinSeconds: 120,
    async inject(site) {
      await cutPower(site, 3);
      await sleep(100_000);
      await bootNodes(site, 3);
    },
  },
  totalPowerLoss: {
    name: 'all nodes lose power for three minutes',
    repeatWithSlowScrapes: true,
    requiredAlerts: ['CorosyncSilent'],
    firesWithinSeconds: 300,
    async inject(site) {
      await cutPower(site, 1, 2, 3);
      await sleep(180_000);
      await bootNodes(site, 1, 2, 3);
    },
  },
  wrongClocks: {
    name: 'all nodes lose power, and their clocks are wrong for a minute afterwards',
    clocks: true,
    requiredAlerts: ['CorosyncSilent'],
    firesWithinSeconds: 240,
    async inject(site) {
      const { lab } = site;
      await cutPower(site, 1, 2, 3);
      await sleep(120_000);
      lab.node(1).setClock(-HOUR_MS);
      lab.node(2).setClock(-Date.now());
      lab.node(3).setClock(2 * HOUR_MS);
      await bootNodes(site, 1, 2, 3);
      await sleep(60_000);
      for (const node of lab.nodes) node.setClock(0);
    },
  },
  switchFailure: {
    name: 'the switch fails for 90 s, and every node resets itself',
    skipInCloud: 'the watchdog resets the nodes before Corosync notices',
    requiredAlerts: ['CorosyncQuorumLost'],
    allowedAlerts: ['CorosyncSilent'],
    firesWithinSeconds: 240,
    async inject(site) {
      site.lab.partition([1], [2], [3]);
      await sleep(60_000);
      await cutPower(site, 1, 2, 3);
      await sleep(30_000);
      site.lab.heal();
      await bootNodes(site, 1, 2, 3);
    },
  },
  majorityPowerLoss: {
    name: 'two of three nodes lose power, and return after 100 s',
    requiredAlerts: ['CorosyncQuorumLost'],
    // The two can regain quorum several seconds before knet connects node1 to them.
    allowedInCloud: ['CorosyncNodeWithoutQuorum node1'],
    firesWithinSeconds: 240,
    async inject(site) {
      await cutPower(site, 2, 3);
      await sleep(100_000);
      await bootNodes(site, 2, 3);
    },
  },
  crashAndExporterRestart: {
    name: 'a node crashes, and all exporters are restarted afterwards',
    requiredAlerts: [NODE3_VANISHED],
    firesWithinSeconds: 240,
    async inject(site) {
      await cutPower(site, 3);
      await sleep(60_000);
      await bootNodes(site, 3);
      await sleep(60_000);
      await restartExporters(site);
    },
  },
  allNodesIsolated: {
    name: 'every node is isolated',
    repeatWithSlowScrapes: true,
    requiredAlerts: ['CorosyncQuorumLost'],
    allowedAfterRepair: ['CorosyncNodeMissing', 'CorosyncQuorumInterrupted'],
    inject: ({ lab }) => lab.partition([1], [2], [3]),
    repair: ({ lab }) => lab.heal(),
  },
  oneNodeIsolated: {
    name: 'one node is isolated',
    repeatWithSlowScrapes: true,
    requiredAlerts: ['CorosyncNodeWithoutQuorum node3'],
    allowedAlerts: [NODE3_VANISHED],
    firesWithinSeconds: 120,
    inject: ({ lab }) => lab.partition([1, 2], [3]),
    repair: ({ lab }) => lab.heal(),
  },
  clusterQuorumFlaps: {
    name: 'quorum flaps on all nodes, with eight outages of less than 20 s',
    skipInCloud: 'knet alone needs longer than that to connect again',
    requiredAlerts: ['CorosyncQuorumFlapping', 'CorosyncQuorumInterrupted'],
    allowedAlerts: [
      // Prometheus scrapes the nodes at different times, so it can see one of them quorate.
      'CorosyncQuorumLost',
      ...LATE_TO_REJOIN,
      RECURRING_CHANGES,
      'CorosyncNetworkTrouble',
      'CorosyncNodeUnresponsive',
      'CorosyncNodeDroppingOut',
    ],
    firesWithinSeconds: 240,
    resolvesWithinSeconds: 300,
    inject: ({ lab }) => flapQuorum(lab, [1], [2], [3]),
  },
  nodeQuorumFlaps: {
    name: 'quorum flaps on one node, with eight outages of less than 20 s',
    skipInCloud: 'knet alone needs longer than that to connect again',
    requiredAlerts: ['CorosyncNodeDroppingOut node3'],
    allowedAlerts: [
      // It needs the latest scrapes of node3 and of a peer to fall into an outage.
      'CorosyncNodeWithoutQuorum node3',
      RECURRING_CHANGES,
      'CorosyncNetworkTrouble',
      'CorosyncNodeUnresponsive node3',
    ],
    firesWithinSeconds: 240,
    resolvesWithinSeconds: 300,
    inject: ({ lab }) => flapQuorum(lab, [1, 2], [3]),
  },
  corosyncFrozen: {
    name: 'Corosync is frozen on one node',
    requiredAlerts: ['CorosyncDown node3'],
    allowedAlerts: ['CorosyncStarved node3', NODE3_VANISHED],
    firesWithinSeconds: 120,
    // A scheduling delay counts for three minutes.
    resolvesWithinSeconds: 240,
    inject: ({ lab }) => lab.node(3).freeze(),
    repair: ({ lab }) => lab.node(3).thaw(),
  },
  corosyncKilled: {
    name: 'Corosync is killed on one node',
    requiredAlerts: ['CorosyncDown node3'],
    allowedAlerts: [NODE3_VANISHED],
    firesWithinSeconds: 120,
    inject: ({ lab }) => lab.node(3).kill(),
    repair: ({ lab }) => lab.node(3).start(),
  },
  containerCrashLoop: {
    name: 'Corosync crashes every 50 s beside an exporter in a container',
    requiredAlerts: ['CorosyncDown node3'],
    allowedAlerts: [NODE3_VANISHED],
    firesWithinSeconds: 180,
    // The check fails for three minutes after the last crash.
    resolvesWithinSeconds: 300,
    prepare: moveIntoContainer,
    async inject({ lab }) {
      for (let count = 0; count < 3; count++) {
        await lab.node(3).kill();
        await sleep(25_000);
        await lab.node(3).start();
        await sleep(25_000);
      }
    },
  },
  exportersKilled: {
    name: 'all exporters are killed',
    requiredAlerts: ['CorosyncSilent'],
    firesWithinSeconds: 80,
    inject: ({ exporters }) =>
      Promise.all(exporters.map((exporter) => exporter.stop('SIGKILL'))),
    repair: startExporters,
  },
  splitBrain: {
    name: 'an isolated node is forced to be quorate (split brain)',
    requiredAlerts: ['CorosyncSplitBrain', NODE3_VANISHED],
    // The split takes up to 10 s. Two scrapes, an evaluation and the rule's `for` follow.
    firesWithinSeconds: 10 + 30 + 15 + 75,
    async inject({ lab, run }) {
      lab.partition([1, 2], [3]);
      await lab.waitForMembership(3, [3], false);
      await run(3, 'corosync-quorumtool -e 1');
    },
    repair: ({ lab }) => lab.heal(),
  },
  qdeviceHangs: {
    name: 'a hanging quorum device blocks a membership change',
    qdevice: true,
    requiredAlerts: ['CorosyncSyncStuck node1'],
    // The lab's quorum server runs on node1.
    overrides: { 'CorosyncOneVoteFromQuorumLoss node1': 'never' },
    firesWithinSeconds: 120,
    // The check fails until less than 90 s of the last three minutes were blocked.
    resolvesWithinSeconds: 90 + 90,
    async inject({ lab, exporters, qdevices }) {
      await exporters[1]?.stop('SIGKILL');
      await lab.node(2).kill();
      // Corosync does not wait for a device that has been silent for ten seconds when the
      // membership change begins.
      await sleep(3_000);
      qdevices[0]?.kill('SIGSTOP');
    },
    async repair(site) {
      site.qdevices[0]?.kill('SIGKILL');
      startQdevice(site.lab, 1);
      await bootNodes(site, 2);
      // corosync-qdevice on node2 has exited with its Corosync.
      startQdevice(site.lab, 2);
    },
  },
  blockedByPacketLoss,
  blockedByCrashLoop,
  rollingRestartWithQdevice,
  linkDown: {
    name: 'one of two links of a node is down',
    requiredAlerts: ['CorosyncLinkDown node2'],
    firesWithinSeconds: 360,
    inject: ({ lab }) => lab.setLink(2, 1, 'down'),
    repair: ({ lab }) => lab.setLink(2, 1, 'up'),
  },
  qnetdUnreachable: {
    name: 'one node cannot reach the quorum server',
    qdevice: true,
    requiredAlerts: ['CorosyncQdeviceNotVoting node2'],
    // The lab's quorum server runs on node1.
    overrides: { 'CorosyncOneVoteFromQuorumLoss node1': 'never' },
    firesWithinSeconds: 360,
    inject: ({ run }) => run(2, dropPackets('output', 'tcp dport 5403')),
    repair: ({ run }) => run(2, STOP_DROPPING_PACKETS),
  },
  nodeStaysDown: {
    name: 'a node loses power and stays down',
    requiredAlerts: [
      'CorosyncNodeMissing node3',
      'CorosyncOneVoteFromQuorumLoss node1',
      'CorosyncOneVoteFromQuorumLoss node2',
      'CorosyncExporterDown node3',
      NODE3_VANISHED,
    ],
    firesWithinSeconds: 440,
    inject: (site) => cutPower(site, 3),
    repair: (site) => bootNodes(site, 3),
  },
  reloadRejected: {
    name: 'Corosync rejects a reload of corosync.conf',
    requiredAlerts: ['CorosyncConfigReloadFailed'],
    firesWithinSeconds: 360,
    inject: (site) => editAndReload(site, [1, 2, 3], 'nodeid: 2', 'node_id: 2'),
    repair: (site) => editAndReload(site, [1, 2, 3], 'node_id: 2', 'nodeid: 2'),
  },
  configDiffers: {
    name: 'corosync.conf differs on one node',
    requiredAlerts: ['CorosyncConfigDiffers node2'],
    firesWithinSeconds: 400,
    inject: (site) =>
      editAndReload(site, [2], 'version: 2', 'version: 2\n  max_messages: 18'),
    repair: (site) => editAndReload(site, [2], '\n  max_messages: 18', ''),
  },
  diskFull: {
    name: "the disk with Corosync's state directory is full",
    requiredAlerts: ['CorosyncCannotWrite node3'],
    firesWithinSeconds: 360,
    async inject(site) {
      const directory = getCorosyncStateDirectory(site.lab, 3);
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4k', 'tmpfs', directory]);
      writeFileSync(join(directory, 'full'), Buffer.alloc(4096));
      // A running process has its own mount namespace, which lacks the new mount.
      await restartExporters(site);
    },
    repair({ lab }) {
      const directory = getCorosyncStateDirectory(lab, 3);
      rmSync(join(directory, 'full'));
      execFileSync('umount', ['--lazy', directory]);
    },
  },
  packetLoss: {
    name: 'one node loses a tenth of its incoming packets',
    requiredAlerts: ['CorosyncNetworkTrouble'],
    firesWithinSeconds: 240,
    // An unstable link clears after five times the mean gap between its losses.
    resolvesWithinSeconds: 420,
    inject: ({ run }) =>
      run(3, dropPackets('input', 'udp dport 5405-5412 numgen random mod 100 < 10')),
    repair: ({ run }) => run(3, STOP_DROPPING_PACKETS),
  },
  plannedCorosyncRestart: {
    name: 'planned: Corosync is restarted on one node',
    requiredAlerts: [],
    async inject({ lab }) {
      await lab.node(3).stop();
      await sleep(5_000);
      await lab.node(3).start();
    },
  },
  plannedCleanStarts: {
    name: 'planned: Corosync is stopped for 30 s on each node in turn, and its exporter is read every 2 s',
    requiredAlerts: [],
    async inject({ lab, exporters }) {
      for (const exporter of exporters) {
        await lab.node(exporter.nodeid).stop();
        await sleep(30_000);
        await lab.node(exporter.nodeid).start();
        await readWithoutPage(exporter, 'corosync_quorum_quorate', 1, 2_000);
      }
    },
  },
  plannedRepeatedRestarts: {
    name: 'planned: four rolling restarts of Corosync in a row, with frequent reads',
    skipInCloud: 'a rejoin takes longer than the time between two restarts',
    requiredAlerts: [],
    async inject({ lab, exporters }) {
      for (const exporter of [1, 2, 3, 4].flatMap(() => exporters)) {
        const node = lab.node(exporter.nodeid);
        await node.stop();
        await readWithoutPage(exporter, 'corosync_up', 0);
        await node.start();
        await readWithoutPage(exporter, 'corosync_quorum_quorate', 1);
        await sleep(10_000);
      }
    },
  },
  plannedQuickRestarts: {
    name: 'planned: Corosync is restarted twice without a pause, on a host and beside a container',
    skipInCloud: 'a rejoin takes longer than the time between two restarts',
    requiredAlerts: [],
    prepare: moveIntoContainer,
    async inject({ exporters, run }) {
      const [, host, container] = exporters as [Exporter, Exporter, Exporter];
      for (const exporter of [host, container, host, container]) {
        // The checks fail for only a second, which Prometheus would rarely scrape.
        const endsAtMs = Date.now() + 15_000;
        const reading = (async () => {
          while (Date.now() < endsAtMs) {
            await readWithoutPage(exporter, 'corosync_quorum_quorate', 1, 100);
            await sleep(100);
          }
        })();
        await Promise.all([run(exporter.nodeid, RESTART_AT_ONCE), reading]);
      }
    },
  },
  plannedContainerStop: {
    name: 'planned: Corosync is stopped for 90 s beside an exporter in a container',
    requiredAlerts: [],
    prepare: moveIntoContainer,
    async inject({ lab }) {
      await lab.node(3).stop();
      await sleep(90_000);
      await lab.node(3).start();
    },
  },
  plannedExporterRestart: {
    name: 'planned: all exporters are restarted',
    requiredAlerts: [],
    inject: restartExporters,
  },
  plannedReboot: {
    name: 'planned: a node reboots in 90 s',
    requiredAlerts: [],
    inject: (site) => rebootCleanly(site, 3, 90),
  },
  plannedRollingReboot: {
    name: 'planned: all nodes reboot in turn',
    requiredAlerts: [],
    async inject(site) {
      for (const nodeid of [1, 2, 3]) {
        await rebootCleanly(site, nodeid, 15);
        await site.lab.waitForMembership(nodeid, [1, 2, 3]);
      }
    },
  },
} satisfies Record<string, Fault>;
