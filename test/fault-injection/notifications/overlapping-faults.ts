import { setTimeout as sleep } from 'node:timers/promises';
import { cutPower } from '../../lab/cluster-stack.ts';
import { Exporter } from '../../lab/exporter.ts';
import { pollUntil } from '../../lab/processes.ts';
import { matchesAlertName } from '../../lab/prometheus.ts';
import type { ClusterSetup } from '../monitored-cluster.ts';
import type { Scenario } from '../scheduler.ts';
import {
  createScenario,
  formatSeconds,
  listFailures,
  type Measurement,
  measureSeconds,
  type NotifyingCluster,
  waitForDelivery,
  waitForResolution,
} from './scenario.ts';

const QUORUM_LOST = 'CorosyncQuorumLost';
const NODE_WITHOUT_QUORUM = 'CorosyncNodeWithoutQuorum';
const FAILING_HEALTH_CHECKS = new URL('failing-health-checks.mjs', import.meta.url);

/** A fault of the cluster that coincides with one of its monitoring. */
interface OverlappingFault {
  readonly situation: string;
  readonly setup?: ClusterSetup;
  readonly alert: string;
  readonly deliveredWithinSeconds: number;
  readonly forbiddenAlerts: readonly string[];
  inject(cluster: NotifyingCluster): unknown;
  /** What happens once the alert has been delivered. */
  afterDelivery?(cluster: NotifyingCluster): unknown;
  /** The time within which the alert must then resolve. Without it, the alert must keep firing. */
  readonly resolvesWithinSeconds?: number;
  /** How long the alerts are watched after that. */
  readonly watchedSeconds: number;
}

const killCorosync = ({ site }: NotifyingCluster, ...nodeids: readonly number[]) =>
  Promise.all(nodeids.map((nodeid) => site.lab.node(nodeid).kill()));

const createTotalPartition = (intervalSeconds: number): OverlappingFault => ({
  situation: `every node is isolated, with scrapes every ${intervalSeconds} s`,
  setup: { intervalSeconds },
  alert: QUORUM_LOST,
  deliveredWithinSeconds: 45 + 2 * intervalSeconds,
  forbiddenAlerts: [NODE_WITHOUT_QUORUM],
  inject: ({ site }) => site.lab.partition([1], [2], [3]),
  watchedSeconds: 0,
});

const FAULTS: readonly OverlappingFault[] = [
  {
    situation: 'Corosync dies on two nodes while Prometheus restarts',
    alert: QUORUM_LOST,
    deliveredWithinSeconds: 90,
    forbiddenAlerts: [NODE_WITHOUT_QUORUM, 'CorosyncSplitBrain'],
    inject: (cluster) => cluster.prometheus.restart(() => killCorosync(cluster, 2, 3)),
    watchedSeconds: 30,
  },
  {
    situation: 'Corosync dies on one node while Prometheus restarts',
    alert: 'CorosyncDown node1',
    deliveredWithinSeconds: 75,
    forbiddenAlerts: [QUORUM_LOST, 'CorosyncSplitBrain'],
    inject: (cluster) => cluster.prometheus.restart(() => killCorosync(cluster, 1)),
    watchedSeconds: 120,
  },
  {
    situation:
      "two nodes with a quorum device are partitioned, and then the quorate node's exporter is down for 15 s",
    setup: { qdevice: true },
    alert: `${NODE_WITHOUT_QUORUM} node2`,
    deliveredWithinSeconds: 135,
    forbiddenAlerts: [QUORUM_LOST],
    inject: ({ site }) => site.lab.partition([1], [2]),
    async afterDelivery({ site: { lab, exporters, createExporterOptions } }) {
      await exporters[0]?.stop('SIGTERM');
      await sleep(15_000);
      exporters[0] = new Exporter(lab, 1, createExporterOptions(lab, 1));
    },
    watchedSeconds: 90,
  },
  createTotalPartition(30),
  createTotalPartition(60),
  {
    situation: 'all nodes lose power, and then their targets vanish',
    alert: 'CorosyncSilent',
    deliveredWithinSeconds: 100,
    forbiddenAlerts: [],
    inject: ({ site }) => cutPower(site, 1, 2, 3),
    afterDelivery: ({ prometheus }) => prometheus.setScrapeConfigs([]),
    watchedSeconds: 120,
  },
  {
    situation: 'Corosync dies on one node, and returns while Prometheus restarts',
    alert: 'CorosyncDown node3',
    deliveredWithinSeconds: 75,
    forbiddenAlerts: ['CorosyncProblem'],
    inject: (cluster) => killCorosync(cluster, 3),
    async afterDelivery({ prometheus, site, recorder }) {
      // CorosyncProblem ignores a problem in its first minute.
      await sleep(45_000);
      await prometheus.restart(() => site.lab.node(3).start());
      // The new Prometheus raises the alert from the old samples, at its first evaluation.
      await pollUntil(() => !recorder.isFiring('CorosyncDown'), 5_000, 100);
      await pollUntil(() => recorder.isFiring('CorosyncDown'), 20_000, 100);
    },
    resolvesWithinSeconds: 110,
    watchedSeconds: 120,
  },
  {
    situation: 'every node is isolated, and the evaluation of the checks throws',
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
    alert: QUORUM_LOST,
    deliveredWithinSeconds: 90,
    forbiddenAlerts: [NODE_WITHOUT_QUORUM],
    async inject({ site, recorder }) {
      const hasFailed = () => recorder.isFiring('CorosyncExporterCollectorFailed');
      if (!(await pollUntil(hasFailed, 40_000, 250)))
        throw new Error('The evaluation of the checks did not fail');
      site.lab.partition([1], [2], [3]);
    },
    watchedSeconds: 0,
  },
];

/** Follows an alert after its delivery. Returns what it did, and whether it is right. */
async function watchAlert(
  cluster: NotifyingCluster,
  fault: OverlappingFault,
): Promise<{ text: string; isRight: boolean }> {
  const { alert, resolvesWithinSeconds, watchedSeconds } = fault;
  if (resolvesWithinSeconds === undefined) {
    const hasResolved = () => !cluster.recorder.isFiring(alert);
    const [wasInterrupted] = await Promise.all([
      pollUntil(hasResolved, 1000 * watchedSeconds, 250),
      fault.afterDelivery?.(cluster),
    ]);
    const text = watchedSeconds > 0 ? `keeps firing for ${watchedSeconds} s` : '';
    return { text: wasInterrupted ? 'resolves' : text, isRight: !wasInterrupted };
  }
  cluster.alertmanager.allowAllClear();
  await fault.afterDelivery?.(cluster);
  const resolvedAtMs = await waitForResolution(cluster, alert, 330);
  const seconds = measureSeconds(cluster.prometheus.startedAtMs, resolvedAtMs);
  await sleep(1000 * watchedSeconds);
  return {
    text: `resolves ${formatSeconds(seconds)} after the restart`,
    isRight: seconds <= resolvesWithinSeconds,
  };
}

async function measureOverlappingFault(
  cluster: NotifyingCluster,
  fault: OverlappingFault,
): Promise<Measurement> {
  const { alert, deliveredWithinSeconds, forbiddenAlerts } = fault;
  await fault.inject(cluster);
  const injectedAtMs = Date.now();
  const delivery = await waitForDelivery(cluster, alert, deliveredWithinSeconds + 60);
  const delivered = measureSeconds(injectedAtMs, delivery?.receivedAtMs);
  const afterwards = await watchAlert(cluster, fault);
  const unexpected = [...cluster.recorder.firstFiredAtMs.keys()].filter((name) =>
    forbiddenAlerts.some((forbidden) => matchesAlertName(name, forbidden)),
  );
  return {
    result: `${alert} was delivered after ${formatSeconds(delivered)}; ${afterwards.text}`,
    failures: listFailures({
      [`${alert} was not delivered within ${deliveredWithinSeconds} s`]:
        delivered <= deliveredWithinSeconds,
      [`${alert} ${afterwards.text}`]: afterwards.isRight,
      [`${unexpected.join(' and ')} fired`]: unexpected.length === 0,
    }),
  };
}

/** Faults that coincide with a restart, slow scrapes or a failure of the monitoring. */
export const overlappingFaultScenarios: readonly Scenario<Measurement>[] = FAULTS.map(
  (fault) =>
    createScenario(
      `overlap: ${fault.situation}`,
      fault.deliveredWithinSeconds +
        (fault.resolvesWithinSeconds ?? 0) +
        fault.watchedSeconds,
      fault.setup ?? {},
      (cluster) => measureOverlappingFault(cluster, fault),
    ),
);
