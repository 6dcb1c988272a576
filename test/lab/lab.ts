import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CorosyncNode } from './corosync-node.ts';
import { LabLogs } from './lab-logs.ts';
import {
  createLabState,
  detachLab,
  getSharedMemoryPath,
  type LabState,
  listLabStates,
  removeLab,
  removeOrphanedLabs,
} from './lab-state.ts';
import {
  createNetwork,
  getLinkAddress,
  getSwitchNamespace,
  MANAGEMENT_LINK,
  partitionNetwork,
  setLinkState,
  setManagementBlackhole,
} from './network.ts';
import {
  type CommandResult,
  collectOutput,
  PIPED_SPAWN_OPTIONS,
  pollUntil,
} from './processes.ts';

interface LabOptions {
  /** The number of nodes. */
  readonly nodes: number;
  /** The number of knet links. The default is 1. */
  readonly links?: number;
  readonly name?: string;
  /** Edits corosync.conf before the first start. */
  readonly configure?: (text: string) => string;
}

/** A node's view of its partition, as corosync-quorumtool reports it. */
interface Membership {
  readonly quorate: boolean;
  readonly members: readonly number[];
}

/**
 * A real Corosync cluster on this machine. Each node is a network namespace, and bridges
 * connect them.
 */
export class Lab {
  readonly name: string;
  /** The temporary directory with the files of all nodes. */
  readonly directory: string;
  /** The directory that the lab's processes see as /dev/shm. */
  readonly sharedMemory: string;
  readonly nodes: readonly CorosyncNode[];
  readonly #state: LabState;
  readonly #children = new Set<ChildProcess>();
  readonly #failures: string[] = [];
  #logs?: LabLogs;

  private constructor(state: LabState) {
    this.#state = state;
    this.name = state.name;
    this.directory = state.directory;
    this.sharedMemory = getSharedMemoryPath(state.id);
    this.nodes = Array.from(
      { length: state.nodes },
      (_, index) => new CorosyncNode(state, index + 1),
    );
  }

  /**
   * Starts a cluster, and waits until all nodes are quorate. It is removed when this
   * process exits, at the latest.
   */
  static async up({
    links = 1,
    configure = (text) => text,
    ...options
  }: LabOptions): Promise<Lab> {
    removeOrphanedLabs();
    const lab = new Lab(createLabState({ ...options, links }));
    lab.#logs = new LabLogs(lab.name, lab.directory);
    try {
      createNetwork(lab.#state);
      const hosts = lab.nodes.map(
        ({ nodeid, name }) => `${getLinkAddress(nodeid, MANAGEMENT_LINK)} ${name}`,
      );
      writeFileSync(
        join(lab.directory, 'hosts'),
        ['127.0.0.1 localhost', ...hosts, ''].join('\n'),
      );
      for (const node of lab.nodes) {
        node.createFiles();
        node.configure(configure);
      }
      await Promise.all(lab.nodes.map((node) => node.start()));
      // Poll one node at a time. On two cores, polling sixteen nodes at once prevents the
      // cluster from forming.
      const all = lab.nodes.map(({ nodeid }) => nodeid);
      for (const nodeid of all) await lab.waitForMembership(nodeid, all);
      return lab;
    } catch (error) {
      await lab.down();
      throw error;
    }
  }

  /** Lists all labs on this machine, including those of other processes. */
  static list(): Lab[] {
    return listLabStates().map((state) => new Lab(state));
  }

  /** Returns the node with this ID, or throws. */
  node(nodeid: number): CorosyncNode {
    const node = this.nodes[nodeid - 1];
    if (node === undefined)
      throw new RangeError(
        `There is no node ${nodeid}; the lab has ${this.nodes.length}`,
      );
    return node;
  }

  /**
   * Splits the network into groups of node IDs. Nodes in different groups cannot reach
   * each other on any knet link.
   */
  partition(...groups: readonly (readonly number[])[]): void {
    partitionNetwork(this.#state, groups);
  }

  /** Undoes a partition. */
  heal(): void {
    this.partition(this.nodes.map(({ nodeid }) => nodeid));
  }

  /** Disconnects or reconnects the cable of one of a node's links. */
  setLink(nodeid: number, link: number, state: 'up' | 'down'): void {
    setLinkState(this.#state, nodeid, link, state);
  }

  /** Makes scrapes of a node from outside the cluster time out, or allows them again. */
  setScrapesBlocked(nodeid: number, isBlocked: boolean): void {
    setManagementBlackhole(this.#state, nodeid, isBlocked);
  }

  /** Runs a command on a node, and returns its output and exit status. */
  exec(
    nodeid: number,
    command: string,
    args: readonly string[] = [],
  ): Promise<CommandResult> {
    return collectOutput(this.spawn(nodeid, command, args, PIPED_SPAWN_OPTIONS));
  }

  /** Starts a command on a node. It is killed when the lab is removed. */
  spawn(
    nodeid: number,
    command: string,
    args: readonly string[] = [],
    options: SpawnOptions = {},
  ): ChildProcess {
    return this.#track(this.node(nodeid).spawn(command, args, options));
  }

  /**
   * Starts a command, such as Prometheus, on the management network. It can reach all
   * nodes by name.
   */
  spawnOutside(
    command: string,
    args: readonly string[],
    options: SpawnOptions = PIPED_SPAWN_OPTIONS,
  ): ChildProcess {
    const shell = [
      'sh',
      '-c',
      'mount --bind "$1" /etc/hosts && shift && exec "$@"',
      'lab',
      join(this.directory, 'hosts'),
    ];
    const wrapper = ['netns', 'exec', getSwitchNamespace(this.#state.id), ...shell];
    return this.#track(spawn('ip', [...wrapper, command, ...args], options));
  }

  /** Reads a node's view of its partition. Returns undefined if Corosync does not respond. */
  async readMembership(nodeid: number): Promise<Membership | undefined> {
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

  /** Waits until a node has exactly these members and this quorum state. Throws on timeout. */
  async waitForMembership(
    nodeid: number,
    members: readonly number[],
    quorate = true,
  ): Promise<void> {
    const expected = JSON.stringify({ quorate, members });
    let actual: string | undefined;
    const isReached = async () => {
      actual = JSON.stringify(await this.readMembership(nodeid));
      return actual === expected;
    };
    if (!(await pollUntil(isReached)))
      throw new Error(`node${nodeid}: expected ${expected}, but found ${actual}`);
  }

  /** Waits until a node is quorate, with any members. */
  async waitForQuorum(nodeid: number): Promise<void> {
    const isQuorate = async (): Promise<boolean> =>
      (await this.readMembership(nodeid))?.quorate === true;
    if (!(await pollUntil(isQuorate)))
      throw new Error(`node${nodeid} did not become quorate`);
  }

  /** Keeps the lab running after this process exits, until `down` is called for it. */
  detach(): void {
    detachLab(this.#state);
  }

  /** Adds a log that is not in a file to those that a failed test prints. */
  addLog(title: string, readLines: () => readonly string[]): void {
    this.#logs?.add(title, readLines);
  }

  /** Notes a failure that was seen in the background. `down` throws it. */
  reportFailure(message: string): void {
    this.#failures.push(message);
  }

  /** Kills the lab's processes, and removes its network and files. It can be called twice. */
  async down(): Promise<void> {
    this.#logs?.close();
    removeLab(this.#state);
    // Waits for Node.js to reap the killed children.
    await pollUntil(() => this.#children.size === 0, 2000);
    if (this.#failures.length > 0) throw new Error(this.#failures.splice(0).join('\n'));
  }

  #track(child: ChildProcess): ChildProcess {
    this.#children.add(child.once('exit', () => this.#children.delete(child)));
    return child;
  }
}
