// One random schedule of requests and faults. It judges the lock only by the answers that the
// operators get.

import { setTimeout as sleep } from 'node:timers/promises';
import { createRandom } from '../../../bench/endurance/random.ts';
import { advance, resetClock } from './clock.ts';
import { type Choose, ModelCluster, type ModelNode } from './cluster.ts';

/** The ten minutes that an approval promises, less the time that an answer can take. */
const PROMISED_MS = 590_000;
const STEPS = 40;

interface Request {
  readonly node: ModelNode;
  readonly bootId: string;
  readonly at: number;
  isApproved?: boolean;
  /** An operator has asked for its release. */
  isCancelled?: boolean;
}

const isInForce = (request: Request): boolean =>
  request.isApproved === true &&
  !request.isCancelled &&
  request.bootId === request.node.bootId &&
  performance.now() < request.at + PROMISED_MS;

export class Schedule {
  readonly violations: string[] = [];
  approvalCount = 0;
  readonly #choose: Choose;
  readonly #cluster: ModelCluster;
  readonly #requests: Request[] = [];
  readonly #rebooting = new Set<ModelNode>();
  #isEnding = false;

  constructor(seed: number) {
    resetClock();
    const random = createRandom(seed);
    this.#choose = (...values) => values[random(values.length)] as never;
    this.#cluster = new ModelCluster(this.#choose(2, 3, 3, 4, 5), this.#choose);
  }

  /** Runs the schedule on the virtual clock. */
  async run(): Promise<void> {
    const choose = this.#choose;
    const { nodes } = this.#cluster;
    const ask = (node: ModelNode) => this.#askAndReboot(node, choose(node, ...nodes));
    const restart = (node: ModelNode) => this.#restartExporter(node);
    const onAllNodes = (act: typeof ask) => () =>
      Promise.all(nodes.map((node) => sleep(choose(0, 1, 700)).then(() => act(node))));
    const actions = [
      ...[ask, ask, ask, onAllNodes(ask)],
      ...[restart, restart, onAllNodes(restart)],
      (node: ModelNode) => this.#restartCorosync(node),
      (node: ModelNode) => this.#release(node, choose(false, true)),
      (node: ModelNode) => choose(0, 0, 1) && this.#reboot(node, 'SIGKILL'),
      () => this.#partition(),
      ({ exporter }: ModelNode) => {
        if (exporter)
          exporter.frozenUntil = performance.now() + choose(2_000, 9_000, 60_000);
      },
    ];
    for (let step = 0; step < STEPS; step += 1) {
      void choose(...actions)(choose(...nodes));
      await advance(choose(5, 500, 500, 4_000, 20_000, 30_000, 200_000, 620_000));
    }
    await this.#checkThatLockEnds();
  }

  /** Once all faults are over, the lock must be free after its TTL, or after `--release --force`. */
  async #checkThatLockEnds(): Promise<void> {
    const { nodes } = this.#cluster;
    this.#isEnding = true;
    do await advance(10_000);
    while (this.#rebooting.size > 0);
    await advance(110_000);
    const isForced = this.#choose(false, true);
    if (isForced) void this.#release(this.#choose(...nodes), true);
    await advance(isForced ? 10_000 : 600_000);
    const holder = nodes.map(({ exporter }) => exporter?.lock.holder).find(Boolean);
    const node = this.#choose(...nodes);
    const answer = this.#ask(node, node);
    await advance(15_000);
    if (holder || !(await answer)?.isApproved)
      this.violations.push(
        `the lock is stuck after ${isForced ? 'a release' : 'its TTL'}`,
      );
  }

  async #ask({ exporter }: ModelNode, node: ModelNode): Promise<Request | undefined> {
    if (!exporter || exporter.isFrozen || exporter.findBlocker(node.id))
      return undefined;
    const request: Request = { node, bootId: node.bootId, at: performance.now() };
    this.#requests.push(request);
    const refusal = await exporter.lock.acquire(node.id, exporter.memberIds);
    request.isApproved = refusal === undefined && exporter.isRunning;
    if (!isInForce(request)) return request;
    this.approvalCount += 1;
    const other = this.#requests.find((each) => each.node !== node && isInForce(each));
    if (other)
      this.violations.push(`node${node.id} and node${other.node.id} are both approved`);
    return request;
  }

  async #askAndReboot(asker: ModelNode, node: ModelNode): Promise<void> {
    const request = await this.#ask(asker, node);
    await sleep(this.#choose(100, 5_000, 200_000, 700_000));
    if (request && isInForce(request) && !this.#isEnding)
      await this.#reboot(node, 'SIGTERM');
  }

  async #release({ exporter }: ModelNode, force: boolean): Promise<void> {
    if (!exporter || exporter.isFrozen) return;
    exporter.receive();
    const earlier = this.#requests.filter(({ isCancelled }) => !isCancelled);
    const release = exporter.lock.release(undefined, force);
    // The operator gives up the reboots now, even if the command hangs.
    for (const request of earlier) request.isCancelled = true;
    const { reason } = await release;
    if (reason.includes('was not released'))
      for (const request of earlier) request.isCancelled = false;
  }

  async #restartExporter(node: ModelNode): Promise<void> {
    await this.#cluster.stopExporter(node, this.#choose('SIGTERM', 'SIGKILL'));
    await sleep(this.#choose(300, 1_000, 5_000));
    if (!this.#rebooting.has(node)) this.#cluster.startExporter(node);
  }

  async #restartCorosync(node: ModelNode): Promise<void> {
    this.#setCorosync(node, false, 200);
    // A central script can ask about the node meanwhile.
    if (this.#choose(false, true))
      void this.#askAndReboot(this.#choose(...this.#cluster.nodes), node);
    await sleep(this.#choose(1_000, 20_000));
    if (node.isPowered) this.#setCorosync(node, true, 500);
  }

  #setCorosync(node: ModelNode, isRunning: boolean, syncMs: number): void {
    this.#cluster.change(() => {
      node.isCorosyncRunning = isRunning;
    }, syncMs);
  }

  async #partition(): Promise<void> {
    const setSides = (...sides: number[]) =>
      this.#cluster.change(
        () => {
          for (const node of this.#cluster.nodes) node.side = this.#choose(...sides);
        },
        this.#choose(500, 4_000),
      );
    setSides(0, 0, 1);
    await sleep(this.#choose(2_000, 5_000));
    const { nodes } = this.#cluster;
    for (const node of nodes) {
      const absent = nodes.find(({ side }) => side !== node.side);
      if (absent) void this.#askAndReboot(node, absent);
    }
    await sleep(this.#choose(0, 5_000, 100_000));
    setSides(0);
  }

  async #reboot(node: ModelNode, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (this.#rebooting.has(node)) return;
    this.#rebooting.add(node);
    await this.#cluster.stopExporter(node, signal);
    if (signal === 'SIGTERM') await sleep(this.#choose(5_000, 60_000, 700_000));
    // The file is not synced, so a crash can lose it.
    else node.file = this.#choose(node.file, undefined);
    Object.assign(node, { isPowered: false, exporter: undefined });
    this.#setCorosync(node, false, signal === 'SIGTERM' ? 200 : 4_000);
    await sleep(this.#choose(20_000, 120_000, 900_000));
    Object.assign(node, {
      isPowered: true,
      bootCount: node.bootCount + 1,
      bootedAt: performance.now(),
    });
    await sleep(10_000);
    this.#setCorosync(node, true, 500);
    await sleep(this.#choose(0, 3_000));
    this.#rebooting.delete(node);
    this.#cluster.startExporter(node);
  }
}
