// A model of everything around the reboot lock: nodes, partitions, CPG, the disk, and the
// health checks. The lock and the format of its file are the real ones.

import { setTimeout as sleep } from 'node:timers/promises';
import { decodeLockFile, encodeLockFile } from '../../../exporter/formats/lock-file.ts';
import { REBOOT_LOCK_CPG_GROUP } from '../../../exporter/model/peers.ts';
import { RebootLock } from '../../../exporter/reboot/lock/reboot-lock.ts';
import type { CpgEvent } from '../../../src/index.ts';

/** Returns one of its arguments at random. */
export type Choose = <T>(...values: T[]) => T;

export class ModelNode {
  readonly id: number;
  bootCount = 0;
  bootedAt = performance.now() - 1e6;
  isPowered = true;
  isCorosyncRunning = true;
  /** Nodes on the same side of the network can reach each other. */
  side = 0;
  /** Corosync accepts no messages before this time, because the membership is changing. */
  syncsUntil = 0;
  file: string | undefined;
  exporter: ModelExporter | undefined;

  constructor(id: number) {
    this.id = id;
  }

  get bootId(): string {
    return `${this.id}/${this.bootCount}`;
  }
}

export class ModelCluster {
  readonly nodes: readonly ModelNode[];
  readonly choose: Choose;

  constructor(size: number, choose: Choose) {
    this.choose = choose;
    this.nodes = Array.from({ length: size }, (_, index) => new ModelNode(index + 1));
    for (const node of this.nodes) this.startExporter(node);
  }

  listMembers(node: ModelNode): ModelNode[] {
    return this.nodes.filter(
      (each) =>
        node.isCorosyncRunning && each.isCorosyncRunning && each.side === node.side,
    );
  }

  /** Lists the exporters that share a node's CPG group, including its own. */
  listGroup(node: ModelNode): ModelExporter[] {
    return this.listMembers(node).flatMap(({ exporter }) => exporter ?? []);
  }

  /** Applies a change, and announces to each exporter who has joined its group. */
  change(apply: () => void, syncMs = 0): void {
    const before = new Map(
      this.nodes.map((node) => [
        node,
        {
          group: this.listGroup(node),
          members: `${this.listMembers(node).map(({ id }) => id)}`,
        },
      ]),
    );
    apply();
    for (const [node, { group, members }] of before) {
      if (members !== `${this.listMembers(node).map(({ id }) => id)}`)
        node.syncsUntil = Math.max(node.syncsUntil, performance.now() + syncMs);
      const joined = this.listGroup(node)
        .filter((each) => !group.includes(each))
        .map((each) => ({ nodeid: each.node.id, pid: 1, reason: 1 }));
      if (joined.length > 0)
        node.exporter?.post({
          kind: 'confchg',
          group: REBOOT_LOCK_CPG_GROUP,
          members: [],
          left: [],
          joined,
        });
    }
  }

  startExporter(node: ModelNode): void {
    if (node.isPowered && !node.exporter)
      this.change(() => {
        node.exporter = new ModelExporter(node, this);
      });
  }

  async stopExporter(node: ModelNode, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const { exporter } = node;
    if (signal === 'SIGTERM' && exporter && !exporter.isFrozen) {
      exporter.receive();
      await exporter.lock.handOver();
    }
    if (node.exporter === exporter) node.exporter = undefined;
  }
}

export class ModelExporter {
  readonly node: ModelNode;
  readonly lock: RebootLock;
  frozenUntil = 0;
  readonly #cluster: ModelCluster;
  /** When the other exporters get this one's first report. */
  readonly #reportsAt: number;
  readonly #inbox: CpgEvent[] = [];

  constructor(node: ModelNode, cluster: ModelCluster) {
    const { choose } = cluster;
    this.node = node;
    this.#cluster = cluster;
    this.#reportsAt = performance.now() + choose(0, 1_000, 15_000);
    const getBoot = () => ({
      bootId: node.bootId,
      uptimeMs: Math.round(performance.now() - node.bootedAt),
    });
    this.lock = new RebootLock({
      store: {
        load: () => (node.file ? decodeLockFile(node.file, getBoot()) : undefined),
        save: async (getState) => {
          await sleep(choose(1, 1, 1, 300, 8_000));
          if (this.isRunning) node.file = encodeLockFile(getState(), getBoot());
        },
      },
      send: (text) => this.#send(text),
      receive: () => this.receive(),
      resolveNode: (id) => ({ id, name: `node${id}` }),
      isOffline: (id) => !this.memberIds.includes(id),
      getPeerReport: (id) => {
        const peer = cluster.listGroup(node).find((each) => each.node.id === id);
        return peer && peer.#reportsAt <= performance.now()
          ? {
              quorate: true,
              boot: peer.node.bootId,
            }
          : undefined;
      },
      judge: async (id) => {
        await sleep(choose(5, 100, 2_000));
        const reason = this.findBlocker(id);
        return reason === undefined
          ? { kind: 'safe' }
          : { kind: 'harmful', code: 'Model', reason, permanent: false, nextStep: '' };
      },
    });
  }

  get isRunning(): boolean {
    return this.node.exporter === this;
  }

  get isFrozen(): boolean {
    return this.frozenUntil > performance.now();
  }

  get memberIds(): number[] {
    return this.#cluster.listMembers(this.node).map(({ id }) => id);
  }

  /** As the health checks do, it requires every node but the one to reboot. */
  findBlocker(nodeId: number): string | undefined {
    const { memberIds } = this;
    const missing = this.#cluster.nodes.find(
      ({ id }) => id !== nodeId && !memberIds.includes(id),
    );
    if (missing) return `node${missing.id} is offline`;
    return this.node.isCorosyncRunning ? undefined : 'Corosync is down';
  }

  /** Queues an event, which the poll loop handles within a second. */
  post(event: CpgEvent): void {
    this.#inbox.push(event);
    void sleep(this.#cluster.choose(1, 1, 300, 1_000)).then(async () => {
      await this.#waitWhileFrozen();
      this.receive();
    });
  }

  receive(): void {
    if (!this.isRunning || this.isFrozen) return;
    for (const event of this.#inbox.splice(0)) this.lock.handle(event);
  }

  async #waitWhileFrozen(): Promise<void> {
    while (this.isFrozen) await sleep(this.frozenUntil - performance.now());
  }

  async #send(text: string): Promise<boolean> {
    await this.#waitWhileFrozen();
    const { node } = this;
    if (
      !this.isRunning ||
      !node.isCorosyncRunning ||
      node.syncsUntil > performance.now()
    )
      return false;
    const message = Buffer.from(text);
    for (const exporter of this.#cluster.listGroup(node))
      exporter.post({
        kind: 'deliver',
        group: REBOOT_LOCK_CPG_GROUP,
        pid: 1,
        nodeid: node.id,
        message,
      });
    return true;
  }
}
