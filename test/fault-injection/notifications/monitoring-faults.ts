import { type ClusterStack, cutPower } from '../../lab/cluster-stack.ts';
import { Exporter } from '../../lab/exporter.ts';
import { WITH_TARGET_LABEL_NODE } from '../../lab/prometheus.ts';
import { startExporter } from '../actions.ts';
import { corosyncFaults } from '../corosync-faults.ts';
import { pacemakerFaults } from '../pacemaker-faults.ts';
import {
  DELIVERY_SECONDS,
  expectDelivery,
  expectWithin,
  type NotificationScenario,
  type NotifyingCluster,
  waitSeconds,
} from './scenario.ts';

const QUORUM_LOST = 'CorosyncQuorumLost';
const NODE_WITHOUT_QUORUM = 'CorosyncNodeWithoutQuorum';
const LABEL_CONFLICT = 'CorosyncTargetLabelConflict';
const FAILING_HEALTH_CHECKS = new URL('failing-health-checks.mjs', import.meta.url);
/** With the scrape interval and the start of a program, this leaves two minutes without data. */
const GAP_SECONDS = 105;
/** The time that Prometheus needs for two scrapes and an evaluation. */
const RECOVERY_SECONDS = 45;
/** How long our alertmanager.yml holds an alert that has missed the first message of its group. */
const GROUP_INTERVAL_SECONDS = 120;

/** Refuses the next scrape of every node. The exporters keep running. */
async function refuseScrape({ lab, run }: ClusterStack): Promise<void> {
  const refuse = `nft 'add table ip lab; add chain ip lab scrapes { type filter hook input priority 0; }; add rule ip lab scrapes tcp dport 15405 reject with tcp reset'`;
  await Promise.all(
    lab.nodes.map(({ nodeid }) =>
      run(nodeid, refuse, 'sleep 15', 'nft delete table ip lab'),
    ),
  );
}

/** Restarts an exporter without waiting for its peers, which a partition can keep away. */
async function restartExporter(
  site: ClusterStack,
  nodeid: number,
  downtimeSeconds: number,
): Promise<void> {
  await site.exporters[nodeid - 1]?.stop('SIGTERM');
  await waitSeconds(downtimeSeconds);
  startExporter(site, nodeid);
}

/** Watches the alerts in Prometheus too, because a `group_interval` can hide a short change. */
async function withoutData(
  { prometheus, recorder, findings, begin }: NotifyingCluster,
  cause: string,
  interrupt: () => Promise<unknown>,
): Promise<void> {
  const before = recorder.firing;
  const changed = new Set<string>();
  const timer = setInterval(() => {
    // A new Prometheus lists no alerts at first, but Alertmanager keeps them.
    const isStarting = Date.now() < prometheus.startedAtMs + 1000 * RECOVERY_SECONDS;
    for (const alert of recorder.firing)
      if (!before.includes(alert)) changed.add(`started ${alert}`);
    for (const alert of isStarting ? [] : before)
      if (!recorder.firing.includes(alert)) changed.add(`ended ${alert}`);
  }, 500);
  const end = begin({ kind: 'missing data' });
  await interrupt();
  await waitSeconds(RECOVERY_SECONDS + 5);
  end();
  clearInterval(timer);
  findings.push({
    text: `${cause} ${[...changed].join(', ') || `changed none of ${before.length} alerts`}`,
    isViolation: changed.size > 0,
  });
}

/** Interrupts the data in each way, while the exporter on `nodeid` reports a fault. */
async function interruptMonitoring(
  cluster: NotifyingCluster,
  nodeid: number,
): Promise<void> {
  const { site, prometheus } = cluster;
  await withoutData(cluster, 'a refused scrape', async () => {
    await refuseScrape(site);
    if ((await prometheus.query('min_over_time(up[30s]) == 0')).length === 0)
      throw new Error('No scrape was refused');
  });
  await withoutData(cluster, 'a restart of all exporters', () =>
    Promise.all(site.lab.nodes.map((node) => restartExporter(site, node.nodeid, 0))),
  );
  await withoutData(cluster, `two minutes without node${nodeid}'s exporter`, () =>
    restartExporter(site, nodeid, GAP_SECONDS),
  );
  await withoutData(cluster, 'two minutes without Prometheus', () =>
    prometheus.restart(() => waitSeconds(GAP_SECONDS)),
  );
}

const killCorosync = ({ lab }: ClusterStack, ...nodeids: readonly number[]) =>
  Promise.all(nodeids.map((nodeid) => lab.node(nodeid).kill()));

/** Isolates every node, and waits for the notifications. */
async function isolateAllNodes(
  cluster: NotifyingCluster,
  pagedWithinSeconds: number,
): Promise<void> {
  cluster.begin({ kind: 'quorum lost', pagedWithinSeconds });
  cluster.site.lab.partition([1], [2], [3]);
  await expectDelivery(cluster, QUORUM_LOST, pagedWithinSeconds + 30);
}

/** Faults that coincide with a silence, or with a restart or failure of the monitoring. */
export const monitoringFaultScenarios: readonly NotificationScenario[] = [
  {
    name: 'monitoring: data is missing while a resource is down, and a silence for it hides no dead node',
    estimatedSeconds: 720,
    setup: {
      pacemaker: true,
      overrides: { PacemakerResourceDown: '20s', PacemakerFencingDisabled: 'never' },
    },
    async play(cluster) {
      const { site, prometheus, alertmanagers, begin } = cluster;
      await pacemakerFaults.bannedEverywhere.inject(site);
      await expectDelivery(
        cluster,
        'PacemakerResourceDown web',
        200 + DELIVERY_SECONDS,
      );
      const [report] = await prometheus.query(
        'corosync_health_check{check="PacemakerResourceDown"}',
      );
      await interruptMonitoring(cluster, Number(report?.labels.instance?.at(-1)));

      for (const alertmanager of alertmanagers.values())
        await alertmanager.silence({ resource: 'web' });
      begin({ kind: 'node away', node: 'node3' });
      await cutPower(site, 3);
      await expectDelivery(
        cluster,
        'CorosyncNodeVanished node3',
        30 + DELIVERY_SECONDS,
      );
    },
  },
  {
    name: 'monitoring: a link is silenced, and data is missing while a node is isolated',
    estimatedSeconds: 660,
    setup: {
      // All alerts about the node must have begun before the data is missing.
      overrides: {
        CorosyncLinkDown: '1s',
        CorosyncNodeMissing: '30s',
        CorosyncOneVoteFromQuorumLoss: '30s',
      },
    },
    forbiddenAlerts: [QUORUM_LOST],
    async play(cluster) {
      const { site, recorder, alertmanagers, begin } = cluster;
      for (const alertmanager of alertmanagers.values())
        await alertmanager.silence({ link: '1' });
      site.lab.setLink(2, 1, 'down');
      await expectWithin(cluster, 60, 'start of CorosyncLinkDown', () =>
        recorder.isFiring('CorosyncLinkDown'),
      );
      begin({ kind: 'node away', node: 'node3' });
      site.lab.partition([1, 2], [3]);
      await expectDelivery(
        cluster,
        `${NODE_WITHOUT_QUORUM} node3`,
        30 + DELIVERY_SECONDS,
      );
      await expectDelivery(cluster, 'CorosyncNodeMissing node3', DELIVERY_SECONDS);
      // The alert about the link can change its subject when a node leaves.
      await waitSeconds(180);
      await interruptMonitoring(cluster, 3);
    },
  },
  {
    name: 'monitoring: data is missing while every node is isolated',
    estimatedSeconds: 520,
    forbiddenAlerts: [NODE_WITHOUT_QUORUM],
    async play(cluster) {
      await isolateAllNodes(cluster, 75);
      await interruptMonitoring(cluster, 1);
    },
  },
  {
    name: 'monitoring: Corosync dies on two nodes while Prometheus restarts',
    estimatedSeconds: 120,
    forbiddenAlerts: [NODE_WITHOUT_QUORUM, 'CorosyncSplitBrain'],
    async play(cluster) {
      await cluster.prometheus.restart(() => killCorosync(cluster.site, 2, 3));
      cluster.begin({ kind: 'quorum lost', pagedWithinSeconds: 90 });
      await expectDelivery(cluster, QUORUM_LOST, 120);
    },
  },
  {
    name: 'monitoring: Corosync dies on one node while Prometheus restarts',
    estimatedSeconds: 190,
    forbiddenAlerts: [QUORUM_LOST, 'CorosyncSplitBrain'],
    async play(cluster) {
      await cluster.prometheus.restart(() => killCorosync(cluster.site, 1));
      cluster.begin({ kind: 'node away', node: 'node1' });
      await expectDelivery(cluster, 'CorosyncDown node1', 30 + DELIVERY_SECONDS);
      await waitSeconds(120);
    },
  },
  {
    name: "monitoring: two nodes with a quorum device are partitioned, and the quorate node's exporter restarts",
    estimatedSeconds: 170,
    setup: { qdevice: true },
    forbiddenAlerts: [QUORUM_LOST],
    async play(cluster) {
      const { site, begin } = cluster;
      begin({ kind: 'node away', node: 'node2' });
      site.lab.partition([1], [2]);
      await expectDelivery(
        cluster,
        `${NODE_WITHOUT_QUORUM} node2`,
        80 + DELIVERY_SECONDS,
      );
      await withoutData(cluster, 'a restart of the exporter', () =>
        restartExporter(site, 1, 15),
      );
    },
  },
  {
    name: 'monitoring: every node is isolated, with a scrape a minute',
    estimatedSeconds: 200,
    setup: { intervalSeconds: 60 },
    forbiddenAlerts: [NODE_WITHOUT_QUORUM],
    play: (cluster) => isolateAllNodes(cluster, 165),
  },
  {
    name: 'monitoring: our job has a target label node, and the cluster has a split brain',
    estimatedSeconds: 420,
    setup: { job: WITH_TARGET_LABEL_NODE },
    forbiddenAlerts: [
      LABEL_CONFLICT,
      ...[1, 2, 3].map((id) => `CorosyncNodeVanished host-node${id}`),
    ],
    async play(cluster) {
      await corosyncFaults.splitBrain.inject(cluster.site);
      await expectDelivery(cluster, 'CorosyncSplitBrain', 105 + DELIVERY_SECONDS);
      // Each partition reports the other, and either can be scraped first.
      await expectDelivery(
        cluster,
        'CorosyncNodeVanished node3',
        GROUP_INTERVAL_SECONDS,
      );
      await expectDelivery(
        cluster,
        'CorosyncNodeMissing node3',
        300 + GROUP_INTERVAL_SECONDS,
      );
    },
  },
  {
    name: 'monitoring: a job without honor_labels has a target label node',
    estimatedSeconds: 420,
    setup: { job: { ...WITH_TARGET_LABEL_NODE, honor_labels: false } },
    play: (cluster) => expectDelivery(cluster, LABEL_CONFLICT, 360 + DELIVERY_SECONDS),
  },
  {
    name: 'monitoring: all nodes lose power, and then their targets vanish',
    estimatedSeconds: 220,
    async play(cluster) {
      cluster.begin({ kind: 'quorum lost', pagedWithinSeconds: 100 });
      await cutPower(cluster.site, 1, 2, 3);
      await expectDelivery(cluster, 'CorosyncSilent', 130);
      await cluster.prometheus.setScrapeConfigs([]);
      await waitSeconds(120);
    },
  },
  {
    name: 'monitoring: every node is isolated, and the evaluation of the checks throws',
    estimatedSeconds: 120,
    setup: {
      async prepare({ lab, exporters, createExporterOptions }) {
        for (const [index, exporter] of exporters.entries()) {
          await exporter.stop('SIGTERM');
          const { env } = createExporterOptions(lab, exporter.nodeid);
          exporters[index] = new Exporter(lab, exporter.nodeid, {
            env: { ...env, NODE_OPTIONS: `--import ${FAILING_HEALTH_CHECKS}` },
          });
        }
      },
    },
    forbiddenAlerts: [NODE_WITHOUT_QUORUM],
    lacksTexts: true,
    async play(cluster) {
      await expectDelivery(
        cluster,
        'CorosyncExporterCollectorFailed',
        DELIVERY_SECONDS,
      );
      await isolateAllNodes(cluster, 90);
    },
  },
];
