import { setTimeout as sleep } from 'node:timers/promises';
import { dropIncomingPackets } from '../../test/lab/link-faults.ts';
import { type EnduranceCluster, listOtherNodes, NODE_IDS } from './cluster.ts';

/** A fault of the endurance test. */
export interface Fault {
  readonly name: string;
  /** Which exporters exit: the one on the affected node, or all of them. */
  readonly stopsExporters?: 'one' | 'all';
  /** Injects the fault on a node, and repairs it. */
  run(cluster: EnduranceCluster, node: number): Promise<void>;
}

export const NODE_POWER_CUT: Fault = {
  name: 'A node loses power',
  stopsExporters: 'one',
  async run(cluster, node) {
    await cluster.powerOff(node);
    await cluster.powerOn(node);
  },
};

/** The faults from which each round picks one at random. */
export const NODE_FAULTS: readonly Fault[] = [
  {
    name: 'Corosync is killed',
    async run(cluster, node) {
      await cluster.killCorosync(node);
      await cluster.startCorosync(node);
    },
  },
  {
    name: 'Corosync is stopped',
    async run(cluster, node) {
      await cluster.lab.node(node).stop();
      await cluster.startCorosync(node);
    },
  },
  NODE_POWER_CUT,
  {
    name: 'An exporter is killed',
    stopsExporters: 'one',
    run: (cluster, node) => cluster.restartExporter(node, 'SIGKILL'),
  },
  {
    name: 'An exporter is restarted',
    stopsExporters: 'one',
    run: (cluster, node) => cluster.restartExporter(node, 'SIGTERM'),
  },
  {
    name: 'A node is isolated',
    async run(cluster, node) {
      await cluster.isolate(node);
      cluster.lab.heal();
    },
  },
  {
    name: 'A link is down for five seconds',
    async run({ lab }, node) {
      lab.setLink(node, 1, 'down');
      await sleep(5_000);
      lab.setLink(node, 1, 'up');
    },
  },
  {
    name: 'A node loses 10 % of its packets on the active link for 40 seconds',
    async run({ lab }, nodeid) {
      const repair = await dropIncomingPackets(lab, { nodeid, link: 0 }, 10);
      await sleep(40_000);
      await repair();
    },
  },
  {
    name: 'A node loses power while all exporters are stopped',
    stopsExporters: 'all',
    async run(cluster, node) {
      await cluster.stopExporters();
      await cluster.powerOff(node);
      await cluster.waitForMembershipWithout(node);
      for (const id of listOtherNodes(node)) {
        cluster.startExporter(id);
        // The new exporter must count the failure that happened before it started.
        cluster.firstCountedFailure.set(id, cluster.failures.length - 1);
      }
      await cluster.waitUntilFailureIsCounted(node);
      await cluster.powerOn(node);
    },
  },
  {
    name: 'A node loses power, and the other exporters restart before it rejoins',
    stopsExporters: 'all',
    async run(cluster, node) {
      await cluster.powerOff(node);
      await cluster.waitUntilFailureIsCounted(node);
      for (const id of listOtherNodes(node))
        await cluster.restartExporter(id, 'SIGTERM');
      await cluster.powerOn(node);
    },
  },
  {
    name: 'A node is isolated, and all exporters restart before it rejoins',
    stopsExporters: 'all',
    async run(cluster, node) {
      await cluster.isolate(node);
      await cluster.waitUntilFailureIsCounted(node);
      await cluster.stopExporters();
      for (const id of NODE_IDS) cluster.startExporter(id);
      cluster.lab.heal();
    },
  },
  {
    name: 'Corosync is stopped while all exporters are stopped',
    stopsExporters: 'all',
    async run(cluster, node) {
      await cluster.stopExporters();
      await cluster.lab.node(node).stop();
      for (const id of NODE_IDS) cluster.startExporter(id);
      await sleep(5_000);
      await cluster.startCorosync(node);
    },
  },
];

/** The fault of every tenth round. */
export const CLUSTER_POWER_CUT: Fault = {
  name: 'All nodes lose power',
  stopsExporters: 'all',
  async run(cluster) {
    await cluster.powerOff(...NODE_IDS);
    await cluster.powerOn(...NODE_IDS);
  },
};
