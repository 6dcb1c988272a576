import { setTimeout as sleep } from 'node:timers/promises';
import {
  bootNodes,
  type ClusterStack,
  cutPower,
} from '../../test/lab/cluster-stack.ts';
import { Exporter, isUp } from '../../test/lab/exporter.ts';
import type { Lab } from '../../test/lab/lab.ts';
import { Pacemaker } from '../../test/lab/pacemaker.ts';
import type { Random } from './random.ts';

const HOUR_MS = 3_600_000;

/** The IDs of the nodes in the endurance test. */
export const NODE_IDS: readonly number[] = [1, 2, 3];

/** Lists all nodes except this one. */
export const listOtherNodes = (node: number): number[] =>
  NODE_IDS.filter((id) => id !== node);

/** A node leaving the cluster without a clean shutdown. */
export interface NodeFailure {
  readonly node: number;
  /** The whole node crashed, not only its Corosync or its network. */
  readonly crashed: boolean;
  readonly time: number;
}

/** A real cluster that records the faults injected into it, to verify the exporters against. */
export class EnduranceCluster {
  readonly lab: Lab;
  /** All injected node failures, in order. */
  readonly failures: NodeFailure[] = [];
  /** For each node, the index of the first failure that its current exporter must count. */
  readonly firstCountedFailure = new Map(NODE_IDS.map((id) => [id, 0]));
  /** For each node, how often Corosync was restarted without a reboot. */
  readonly corosyncRestarts = new Map<number, number>();
  readonly #site: ClusterStack;
  readonly #random: Random;

  constructor(site: ClusterStack, random: Random) {
    this.lab = site.lab;
    this.#site = site;
    this.#random = random;
  }

  getExporter(id: number): Exporter {
    return this.#site.exporters[id - 1] as Exporter;
  }

  /** Starts a stopped Corosync, and a new Pacemaker with it. */
  async startCorosync(id: number): Promise<void> {
    await this.#site.pacemakers[id - 1]?.stop();
    await this.lab.node(id).start();
    this.#site.pacemakers[id - 1] = new Pacemaker(this.lab, id);
    this.corosyncRestarts.set(id, (this.corosyncRestarts.get(id) ?? 0) + 1);
  }

  startExporter(id: number): void {
    this.firstCountedFailure.set(id, this.failures.length);
    const options = this.#site.createExporterOptions(this.lab, id);
    this.#site.exporters[id - 1] = new Exporter(this.lab, id, options);
  }

  async restartExporter(id: number, signal: NodeJS.Signals): Promise<void> {
    await this.getExporter(id).stop(signal);
    this.startExporter(id);
  }

  async stopExporters(): Promise<void> {
    await Promise.all(NODE_IDS.map((id) => this.getExporter(id).stop('SIGTERM')));
  }

  async killCorosync(node: number): Promise<void> {
    await this.lab.node(node).kill();
    this.#recordFailure(node, false);
  }

  /** Partitions a node from the others, and waits until both sides have noticed. */
  async isolate(node: number): Promise<void> {
    this.lab.partition([node], listOtherNodes(node));
    this.#recordFailure(node, false);
    await this.lab.waitForMembership(node, [node], false);
    await this.waitForMembershipWithout(node);
  }

  async powerOff(...nodes: readonly number[]): Promise<void> {
    for (const id of nodes) this.firstCountedFailure.set(id, this.failures.length);
    await cutPower(this.#site, ...nodes);
    for (const id of nodes) this.#recordFailure(id, true);
  }

  /** Boots nodes with a clock that may be wrong, and corrects it some seconds later. */
  async powerOn(...nodes: readonly number[]): Promise<void> {
    // The other nodes need a few seconds to detect the failure.
    await sleep(5_000);
    const offsetsMs = [0, -HOUR_MS, 2 * HOUR_MS, -Date.now()];
    for (const id of nodes)
      this.lab.node(id).setClock(offsetsMs[this.#random(offsetsMs.length)] as number);
    await bootNodes(this.#site, ...nodes);
    await sleep(5_000 + this.#random(10_000));
    for (const id of nodes) this.lab.node(id).setClock(0);
  }

  /** Waits until Corosync on the other nodes has formed a membership without this node. */
  async waitForMembershipWithout(node: number): Promise<void> {
    const others = listOtherNodes(node);
    for (const id of others) await this.lab.waitForMembership(id, others);
  }

  /** Waits until the exporters of the other nodes have counted the latest failure. */
  async waitUntilFailureIsCounted(node: number): Promise<void> {
    const age = `corosync_membership_node_loss_age_seconds{node_id="${node}",node="node${node}"}`;
    const { time } = this.failures.at(-1) as NodeFailure;
    for (const id of listOtherNodes(node))
      await this.getExporter(id).scrapeUntil(
        ({ value }) =>
          value('corosync_membership_members') === 2 &&
          Number(value(age)) < (Date.now() - time) / 1000 + 5,
      );
  }

  /** Waits until every exporter sees all nodes and Pacemaker. */
  async waitUntilHealthy(): Promise<void> {
    for (const id of NODE_IDS) await this.lab.waitForMembership(id, NODE_IDS);
    for (const exporter of this.#site.exporters) {
      await exporter.scrapeUntil(
        (scrape) => isUp(scrape) && scrape.value('corosync_membership_members') === 3,
      );
      await exporter.scrapeUntil(({ value }) => value('pacemaker_up') === 1);
    }
  }

  #recordFailure(node: number, crashed: boolean): void {
    this.failures.push({ node, crashed, time: Date.now() });
  }
}
