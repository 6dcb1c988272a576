import { writeFileSync } from 'node:fs';
import type { ClusterStack } from '../../lab/cluster-stack.ts';
import { getConfigFilePath } from '../../lab/exporter.ts';
import type { Lab } from '../../lab/lab.ts';
import { LATEST_RELEASE } from '../../support/releases.ts';
import { rebootCleanly, startExporter } from '../actions.ts';
import type { ClusterSetup } from '../monitored-cluster.ts';
import {
  DELIVERY_SECONDS,
  expectDelivery,
  expectWithin,
  type NotificationScenario,
  waitSeconds,
} from './scenario.ts';

const INTERRUPTED = 'CorosyncQuorumInterrupted';
const ALL = [1, 2, 3];
/** How long the rule remembers a loss, and a node that had quorum. */
const RANGE_SECONDS = 240;

/** Cuts each of these nodes off, so that it has no quorum for about five seconds. */
async function isolateBriefly(lab: Lab, nodeids: readonly number[]): Promise<void> {
  const others = lab.nodes
    .map(({ nodeid }) => nodeid)
    .filter((id) => !nodeids.includes(id));
  lab.partition(others, ...nodeids.map((id) => [id]));
  for (const id of nodeids) await lab.waitForMembership(id, [id], false);
  // knet takes two more seconds to reconnect.
  await waitSeconds(3);
  lab.heal();
}

async function restartExporter(site: ClusterStack, nodeid: number): Promise<void> {
  await site.exporters[nodeid - 1]?.stop('SIGTERM');
  startExporter(site, nodeid);
}

async function switchToMetricsOnly(site: ClusterStack): Promise<void> {
  for (const { nodeid } of site.lab.nodes) {
    writeFileSync(getConfigFilePath(site.lab, nodeid), 'metrics-only: true\n');
    await restartExporter(site, nodeid);
  }
}

const createShortLoss = (
  name: string,
  setup: ClusterSetup,
  stoppedId?: number,
): NotificationScenario => ({
  name: `short loss: ${name}`,
  estimatedSeconds: 700 + (stoppedId ? RANGE_SECONDS : 0),
  setup,
  async play(cluster) {
    const { site, recorder, alertmanagers } = cluster;
    const nodeids = site.lab.nodes.map(({ nodeid }) => nodeid);
    if (stoppedId) {
      await site.lab.node(stoppedId).stop();
      await waitSeconds(RANGE_SECONDS);
    }
    await isolateBriefly(
      site.lab,
      nodeids.filter((id) => id !== stoppedId),
    );
    await expectDelivery(cluster, INTERRUPTED, 175);
    await restartExporter(site, 1);
    await waitSeconds(480);
    await expectWithin(
      cluster,
      0,
      'the alert outlasts the restart of an exporter',
      () => recorder.isFiring(INTERRUPTED),
    );
    await expectWithin(cluster, 420, 'delivery of its end in all setups', () =>
      [...alertmanagers.values()].every(({ notifications }) =>
        notifications
          .flatMap(({ alerts }) => alerts)
          .some(
            ({ labels, status }) =>
              labels.alertname === INTERRUPTED && status === 'resolved',
          ),
      ),
    );
  },
});

const createOtherEvent = (
  name: string,
  act: (site: ClusterStack) => Promise<void>,
): NotificationScenario => ({
  name: `no short loss: ${name}`,
  estimatedSeconds: 500,
  forbiddenAlerts: [INTERRUPTED],
  async play({ site }) {
    await act(site);
    // The counts of the nodes leave the range one after another.
    await waitSeconds(RANGE_SECONDS + DELIVERY_SECONDS);
  },
});

/** Losses of quorum that fall between two scrapes, and events that also raise their counter. */
export const shortLossScenarios: readonly NotificationScenario[] = [
  createShortLoss('three nodes', {}),
  createShortLoss(`three exporters of ${LATEST_RELEASE}`, {
    releases: ALL.map(() => LATEST_RELEASE),
  }),
  createShortLoss('two nodes with metrics-only', {
    nodes: 2,
    prepare: switchToMetricsOnly,
  }),
  createShortLoss('three nodes, of which one has long been stopped', {}, 3),
  createOtherEvent(
    'one node is isolated, and all restart and reboot in turn',
    async (site) => {
      await isolateBriefly(site.lab, [3]);
      for (const node of site.lab.nodes) {
        await waitSeconds(30);
        await node.stop();
        await node.start();
      }
      for (const nodeid of ALL) {
        await waitSeconds(30);
        await rebootCleanly(site, nodeid, 20);
      }
    },
  ),
  createOtherEvent('the cluster is stopped and started', async ({ lab }) => {
    for (const node of lab.nodes) {
      await node.stop();
      await waitSeconds(5);
    }
    await waitSeconds(90);
    for (const node of lab.nodes) {
      await node.start();
      await waitSeconds(5);
    }
  }),
];
