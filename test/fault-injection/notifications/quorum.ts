import { setTimeout as sleep } from 'node:timers/promises';
import { bootNodes, cutPower } from '../../lab/cluster-stack.ts';
import { findTextDefects } from '../alert-text.ts';
import { parseFiringCheckIds, runCheckCommand } from '../monitored-cluster.ts';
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
const INTERVAL_MS = 15_000;

/** The required times for CorosyncQuorumLost, in seconds. */
const QUORUM_LIMIT_SECONDS = {
  firing: 65,
  delivery: 75,
  resolution: 35,
} as const;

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

/** A fault that costs one node its quorum. */
interface QuorumFault {
  readonly phaseSeconds: number;
  /** The node that stays up without quorum. */
  readonly nodeid: number;
  readonly alert: string;
  readonly forbiddenAlert: string;
  inject(): unknown;
  repair(): unknown;
}

async function measureQuorumFault(
  cluster: NotifyingCluster,
  fault: QuorumFault,
): Promise<Measurement> {
  const { site, recorder } = cluster;
  const { phaseSeconds, nodeid, alert, forbiddenAlert } = fault;
  const namesQuorum = (output: string): boolean =>
    parseFiringCheckIds(output).includes(NODE_WITHOUT_QUORUM);

  await waitForScrapePhase(cluster, phaseSeconds);
  const injectedAtMs = Date.now();
  await fault.inject();
  const delivery = await waitForDelivery(cluster, alert, 150);
  const duringFault = await runCheckCommand(site, nodeid);

  cluster.alertmanager.allowAllClear();
  // Quorum returns with the second vote, while the repair may still be running.
  const [, { returnedAtMs, afterReturn }] = await Promise.all([
    fault.repair(),
    (async () => {
      await site.lab.waitForQuorum(nodeid);
      return {
        returnedAtMs: Date.now(),
        afterReturn: await runCheckCommand(site, nodeid),
      };
    })(),
  ]);
  const resolvedAtMs = await waitForResolution(cluster, alert, 150);
  // The other quorum alert could fire while Prometheus has scraped only some of the nodes.
  await sleep(Math.max(0, returnedAtMs + 3 * INTERVAL_MS - Date.now()));

  const firing = measureSeconds(injectedAtMs, recorder.findFirstFiredAtMs(alert));
  const delivered = measureSeconds(injectedAtMs, delivery?.receivedAtMs);
  const resolved = measureSeconds(returnedAtMs, resolvedAtMs);
  const hasFired = (name: string): boolean =>
    recorder.findFirstFiredAtMs(name) !== undefined;
  const isCheckRight =
    /^(OK|WARNING|CRITICAL) - /.test(afterReturn.stdout) &&
    !namesQuorum(afterReturn.stdout);
  const limits = QUORUM_LIMIT_SECONDS;
  return {
    result: `${alert} fired after ${formatSeconds(firing)}, was delivered after ${formatSeconds(delivered)}, and resolved after ${formatSeconds(resolved)}`,
    failures: [
      ...listFailures({
        [`${alert} was not delivered`]: delivery !== undefined,
        ...(alert === QUORUM_LOST && {
          [`${alert} did not fire within ${limits.firing} s`]: firing <= limits.firing,
          [`${alert} was not delivered within ${limits.delivery} s`]:
            delivered <= limits.delivery,
        }),
        [`${alert} did not resolve within ${limits.resolution} s`]:
          resolved <= limits.resolution,
        [`${forbiddenAlert} fired`]: !hasFired(forbiddenAlert),
        'CorosyncProblem fired': !hasFired('CorosyncProblem'),
        'check did not report the loss of quorum':
          duringFault.code === 2 && namesQuorum(duringFault.stdout),
        [`check was wrong after quorum had returned: ${afterReturn.stdout.split('\n')[0]}`]:
          isCheckRight,
      }),
      ...(delivery ? findTextDefects(delivery) : []),
    ],
  };
}

/** A refused connection would let Prometheus notice a power loss sooner than in reality. */
async function assertScrapesTimeOut({ prometheus }: NotifyingCluster): Promise<void> {
  const timeouts = await prometheus.query('up == 0 and scrape_duration_seconds > 9');
  if (timeouts.length !== 2)
    throw new Error('The scrapes of the nodes without power did not time out');
}

const createPowerLossScenario = (phaseSeconds: number): Scenario<Measurement> =>
  createScenario(
    `quorum: two of three nodes lose power, ${phaseSeconds} s after a scrape`,
    170,
    { pacemaker: true },
    (cluster) =>
      measureQuorumFault(cluster, {
        phaseSeconds,
        nodeid: 1,
        alert: QUORUM_LOST,
        forbiddenAlert: NODE_WITHOUT_QUORUM,
        inject: () => cutPower(cluster.site, 2, 3),
        async repair() {
          await assertScrapesTimeOut(cluster);
          await bootNodes(cluster.site, 2, 3);
        },
      }),
  );

/** Five power losses at different phases of the scrape interval, and one isolated node. */
export const quorumScenarios: readonly Scenario<Measurement>[] = [
  ...[0, 3, 6, 9, 12].map(createPowerLossScenario),
  createScenario('quorum: one node is isolated', 180, { pacemaker: true }, (cluster) =>
    measureQuorumFault(cluster, {
      phaseSeconds: 0,
      nodeid: 3,
      alert: `${NODE_WITHOUT_QUORUM} node3`,
      forbiddenAlert: QUORUM_LOST,
      inject: () => cluster.site.lab.partition([1, 2], [3]),
      repair: () => cluster.site.lab.heal(),
    }),
  ),
];
