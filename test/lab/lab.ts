import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CorosyncNode } from './corosync-node.ts';
import {
  createState,
  disown,
  type LabState,
  listStates,
  removeLab,
  sharedMemory,
  sweepOrphans,
} from './lab-state.ts';
import {
  address,
  createNetwork,
  MANAGEMENT,
  regroup,
  setCable,
  setManagementBlackhole,
  switchNamespace,
} from './network.ts';
import { collected, type Result, run, until } from './processes.ts';

interface LabOptions {
  readonly nodes: number;
  readonly links?: number;
  readonly name?: string;
  /** Changes corosync.conf before the start. */
  readonly configure?: (text: string) => string;
}

/** What a node says about its cluster. */
interface Membership {
  readonly quorate: boolean;
  readonly members: readonly number[];
}

/**
 * A corosync cluster on this machine: a network namespace per node, bridges between
 * them.
 */
export class Lab {
  readonly name: string;
  readonly folder: string;
  /** What its processes have as /dev/shm. */
  readonly sharedMemory: string;
  readonly nodes: readonly CorosyncNode[];
  readonly #state: LabState;
  readonly #children = new Set<ChildProcess>();

  private constructor(state: LabState) {
    this.#state = state;
    ({ name: this.name, folder: this.folder } = state);
    this.sharedMemory = sharedMemory(state.id);
    this.nodes = Array.from(
      { length: state.nodes },
      (_, index) => new CorosyncNode(state, index + 1),
    );
  }

  /**
   * Starts a cluster and waits until all nodes are quorate. It ends with this process
   * at the latest.
   */
  static async up({
    links = 1,
    configure = (text) => text,
    ...options
  }: LabOptions): Promise<Lab> {
    sweepOrphans();
    const lab = new Lab(createState({ ...options, links }));
    try {
      createNetwork(lab.#state);
      const hosts = lab.nodes.map(
        ({ nodeid, name }) => `${address(nodeid, MANAGEMENT)} ${name}`,
      );
      writeFileSync(
        join(lab.folder, 'hosts'),
        ['127.0.0.1 localhost', ...hosts, ''].join('\n'),
      );
      for (const node of lab.nodes) {
        node.prepare();
        node.configure(configure);
      }
      await Promise.all(lab.nodes.map((node) => node.start()));
      // one after the other: sixteen nodes asked at a time keep two cores from forming
      // the cluster
      const all = lab.nodes.map(({ nodeid }) => nodeid);
      for (const nodeid of all) await lab.waitFor(nodeid, all);
      return lab;
    } catch (error) {
      await lab.down();
      throw error;
    }
  }

  /** The labs there are now, of whichever process. */
  static list(): Lab[] {
    return listStates().map((state) => new Lab(state));
  }

  /** The node with this nodeid. */
  node(nodeid: number): CorosyncNode {
    const node = this.nodes[nodeid - 1];
    if (node === undefined)
      throw new RangeError(
        `There is no node ${nodeid}; the lab has ${this.nodes.length}`,
      );
    return node;
  }

  /**
   * Splits the network; nodes in different groups hear nothing of each other on any
   * link.
   */
  partition(...groups: readonly (readonly number[])[]): void {
    regroup(this.#state, groups);
  }

  /** Undoes a partition. */
  heal(): void {
    this.partition(this.nodes.map(({ nodeid }) => nodeid));
  }

  /** Pulls the node's cable on this link, or plugs it in again. */
  setLink(nodeid: number, link: number, state: 'up' | 'down'): void {
    setCable(this.#state, nodeid, link, state);
  }

  /** Makes scrapes of a node from outside the cluster time out, or allows them again. */
  setScrapesBlocked(nodeid: number, isBlocked: boolean): void {
    setManagementBlackhole(this.#state, nodeid, isBlocked);
  }

  /** Runs a command on a node to its end. */
  exec(nodeid: number, command: string, args: readonly string[] = []): Promise<Result> {
    return run(this.spawn(nodeid, command, args, collected));
  }

  /**
   * Starts a command on a node that runs until it ends, is killed, or the lab goes
   * down.
   */
  spawn(
    nodeid: number,
    command: string,
    args: readonly string[] = [],
    options: SpawnOptions = {},
  ): ChildProcess {
    return this.#track(this.node(nodeid).spawn(command, args, options));
  }

  /**
   * Starts a command outside the cluster that reaches all nodes by name, such as
   * Prometheus.
   */
  spawnOutside(
    command: string,
    args: readonly string[],
    options: SpawnOptions = collected,
  ): ChildProcess {
    const shell = [
      'sh',
      '-c',
      'mount --bind "$1" /etc/hosts && shift && exec "$@"',
      'lab',
      join(this.folder, 'hosts'),
    ];
    const chain = ['netns', 'exec', switchNamespace(this.#state.id), ...shell];
    return this.#track(spawn('ip', [...chain, command, ...args], options));
  }

  /** Undefined while the node does not answer. */
  async membership(nodeid: number): Promise<Membership | undefined> {
    const { stdout } = await this.exec(nodeid, 'timeout', [
      '2',
      'corosync-quorumtool',
      '-s',
      '-i',
    ]);
    const quorate = /^Quorate:\s+(Yes|No)$/m.exec(stdout)?.[1];
    // The quorum device is listed as node 0.
    const members = [...stdout.matchAll(/^ *([1-9]\d*) +\d+ /gm)]
      .map(([, id]) => Number(id))
      .sort((a, b) => a - b);
    return quorate === undefined ? undefined : { quorate: quorate === 'Yes', members };
  }

  /** Waits until a node sees exactly these members and is quorate or not. */
  async waitFor(
    nodeid: number,
    members: readonly number[],
    quorate = true,
  ): Promise<void> {
    const wanted = JSON.stringify({ quorate, members });
    let seen: string | undefined;
    const isSeen = async () => {
      seen = JSON.stringify(await this.membership(nodeid));
      return seen === wanted;
    };
    if (!(await until(isSeen, 120_000)))
      throw new Error(`node${nodeid} is not at ${wanted}, but at ${seen}`);
  }

  /** Waits until a node is quorate, with any members. */
  async waitForQuorum(nodeid: number): Promise<void> {
    const isQuorate = async (): Promise<boolean> =>
      (await this.membership(nodeid))?.quorate === true;
    if (!(await until(isQuorate, 120_000)))
      throw new Error(`node${nodeid} did not become quorate`);
  }

  /** Makes the lab outlive this process, until somebody takes it down. */
  disown(): void {
    disown(this.#state);
  }

  /** Ends everything the lab started and removes what it made; may be called twice. */
  async down(): Promise<void> {
    removeLab(this.#state);
    await until(() => this.#children.size === 0, 2000); // the killed children are reaped
  }

  #track(child: ChildProcess): ChildProcess {
    this.#children.add(child.once('exit', () => this.#children.delete(child)));
    return child;
  }
}
