import { copyFileSync, existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RebootAnswer } from '../../exporter/model/reboot.ts';
import { enableTwoNode } from '../lab/corosync-conf.ts';
import { createOptionsWithStateDir, Exporter, isUp } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { listNamespaceProcesses } from '../lab/network.ts';
import { getStatefulAgentPath, Pacemaker } from '../lab/pacemaker.ts';
import { pollUntil, readProcFile, sendSignal } from '../lab/processes.ts';
import { runMayRebootWithChecks } from '../lab/reboot-checks.ts';
import { buildRelease, type Release } from '../lab/releases.ts';
import { startPacemakerHelper } from '../lab/services.ts';
import { createCib, isPromotable, type Layout } from './cib.ts';

/** An operation of the agent that can be slow, or fail. */
export type Action = 'start' | 'stop' | 'promote' | 'demote';

/** What the database itself says about the instance on a node. A `stale` replica does not replicate. */
export interface Instance {
  readonly nodeid: number;
  readonly state: 'replica' | 'primary' | 'stale' | 'broken' | 'stopped' | Action;
  /** It has failed, and has not been started since. */
  readonly hasFailed: boolean;
}

const TIMEOUT_MS = 180_000;
/** For how long the exporter may distrust an instance that has crashed twice, with a margin for the monitor. */
const CRASH_LOOP_MS = 135_000;

/** A real cluster with exporters, whose Pacemaker runs the database of the file `agent`. */
export class DatabaseCluster {
  readonly lab: Lab;
  readonly layout: Layout;
  /** The exporters of the nodes that have power, and when each one was started. */
  readonly exporters = new Map<number, { exporter: Exporter; startedAt: number }>();
  readonly standbyNodes = new Set<number>();
  /** When the operator last ran a command, or a node was switched on or off. */
  changedAt = 0;
  /** What the steps themselves have found wrong. */
  readonly violations: string[] = [];
  /** Adds a line to the log of the sequence. */
  note: (text: string) => unknown = () => {};
  readonly #crashTimes = new Map<number, number[]>();
  readonly #release: Release;
  readonly #pacemakers = new Map<number, Pacemaker>();

  constructor(lab: Lab, layout: Layout, release: Release) {
    this.lab = lab;
    this.layout = layout;
    this.#release = release;
  }

  /** Starts Corosync. `start` starts the rest, so that the caller can remove the lab if that fails. */
  static async create<Cluster>(
    this: new (
      lab: Lab,
      layout: Layout,
      release: Release,
    ) => Cluster,
    layout: Layout,
    release: Release,
  ): Promise<Cluster> {
    const lab = await Lab.up({
      nodes: layout.nodes,
      ...(layout.nodes === 2 && { configure: enableTwoNode }),
    });
    copyFileSync(new URL('agent', import.meta.url), getStatefulAgentPath(lab));
    return new this(lab, layout, release);
  }

  /** Starts Pacemaker and, once the database works everywhere, the exporters. */
  async start(): Promise<void> {
    for (const { nodeid } of this.lab.nodes) this.#startPacemaker(nodeid);
    await this.waitFor('the start of the database', () => this.worksEverywhere());
    for (const nodeid of this.poweredNodes) await this.#startMonitoring(nodeid);
    for (const { exporter } of this.exporters.values())
      await exporter.scrapeUntil(
        ({ value }) => value('pacemaker_up') === 1,
        TIMEOUT_MS,
        500,
      );
  }

  get poweredNodes(): number[] {
    return [...this.#pacemakers.keys()].sort();
  }

  /** The instances on the nodes that have power. */
  get instances(): Instance[] {
    return this.poweredNodes.map((nodeid) => ({
      nodeid,
      state: (readProcFile(this.#getPath(nodeid, 'db.state')).trim() ||
        'stopped') as Instance['state'],
      hasFailed: existsSync(this.#getPath(nodeid, 'db-failed.state')),
    }));
  }

  /** The nodes with a working primary or replica. */
  get workingNodes(): number[] {
    return this.#listNodes('primary', 'replica');
  }

  /** The nodes on which clients can use the database. */
  get servingNodes(): number[] {
    const nodes = this.#listNodes(isPromotable(this.layout) ? 'primary' : 'replica');
    return this.layout.database === 'address'
      ? nodes.filter((nodeid) => existsSync(this.#getPath(nodeid, 'Dummy-vip.state')))
      : nodes;
  }

  /** Whether the instance of a plain clone has crashed more than once, and recently. */
  keepsCrashing(nodeid: number): boolean {
    const [last = 0, ...earlier] = this.#crashTimes.get(nodeid) ?? [];
    return (
      !isPromotable(this.layout) &&
      earlier.length > 0 &&
      Date.now() - last < CRASH_LOOP_MS
    );
  }

  /** Whether the helper on a node has yet to simulate its latest status. */
  isSimulating(nodeid: number): boolean {
    const [status, reasons] = ['status', 'reasons'].map(
      (name) =>
        /<!-- \d+ -->\n$/.exec(
          readProcFile(this.#getPath(nodeid, `corosync-exporter/${name}.xml`)),
        )?.[0],
    );
    return status !== reasons;
  }

  /** Whether the agent is running an operation. */
  get isBusy(): boolean {
    return this.#listNodes('start', 'stop', 'promote', 'demote').length > 0;
  }

  crash(nodeid: number): void {
    this.#crashTimes.set(nodeid, [Date.now(), ...(this.#crashTimes.get(nodeid) ?? [])]);
    writeFileSync(this.#getPath(nodeid, 'db-failed.state'), '');
    rmSync(this.#getPath(nodeid, 'db.state'), { force: true });
  }

  /** Clears the moves and the failures. What starts afterwards is an ordinary start. */
  async cleanUp(): Promise<void> {
    await this.run('crm_resource --clear --resource db-clone');
    // Pacemaker forgets the failures at once, but the command waits for a running operation.
    for (const nodeid of this.poweredNodes) this.#removeFiles(nodeid, /^db-failed/);
    await this.run('crm_resource --cleanup --resource db');
  }

  failOnce(nodeid: number, action: Action): void {
    writeFileSync(this.#getPath(nodeid, `db-${action}.fail`), '');
  }

  /** Makes the next such action slow, by default on each node. */
  slowDownOnce(action: Action, seconds: number, nodes = this.poweredNodes): void {
    for (const nodeid of nodes)
      writeFileSync(this.#getPath(nodeid, `db-${action}.slow`), `${seconds}`);
  }

  /** Removes the faults that no action has met. */
  removeFaults(): void {
    for (const { nodeid } of this.lab.nodes)
      this.#removeFiles(nodeid, /\.(slow|fail)$/);
  }

  /** Runs a command of the operator, and throws if it fails. */
  async run(command: string): Promise<void> {
    this.changedAt = Date.now();
    const { code, stderr } = await this.#exec(command);
    if (code !== 0) throw new Error(`${command}: ${stderr}`);
  }

  async restartExporter(nodeid: number): Promise<void> {
    const { exporter } = this.exporters.get(nodeid) ?? {};
    await exporter?.stop('SIGTERM');
    await this.#startExporter(nodeid);
  }

  /** Ends all processes of a node at once, and waits until Pacemaker has dealt with that. */
  async cutPower(nodeid: number): Promise<void> {
    this.changedAt = Date.now();
    this.#pacemakers.delete(nodeid);
    this.exporters.delete(nodeid);
    // A process that outlived another one would report that to the other nodes.
    for (const signal of ['SIGSTOP', 'SIGKILL', 'SIGKILL'] as const)
      for (const pid of listNamespaceProcesses(this.lab.node(nodeid).namespace))
        sendSignal(pid, signal);
    this.#removeFiles(nodeid, /\.(state|pid)$|^corosync-exporter$/);
    await this.afterPowerLoss(nodeid);
    // The fence agent does nothing, so a node that booted earlier would survive its fencing.
    await this.waitFor(`the loss of node${nodeid}`, async () =>
      (await this.#exec('crm_mon --one-shot')).stdout.match(
        new RegExp(`OFFLINE: .*node${nodeid}|node${nodeid}: OFFLINE`),
      ),
    );
  }

  /** Shuts a node down cleanly. */
  async shutDown(nodeid: number): Promise<void> {
    this.changedAt = Date.now();
    const pacemaker = this.#pacemakers.get(nodeid);
    pacemaker?.beginShutdown();
    await this.waitFor('the end of Pacemaker', () => pacemaker?.hasExited);
    await this.lab.node(nodeid).stop();
    await this.cutPower(nodeid);
  }

  async boot(nodeid: number): Promise<void> {
    this.changedAt = Date.now();
    this.lab.node(nodeid).reboot();
    await this.lab.node(nodeid).start();
    this.#startPacemaker(nodeid);
    await this.#startMonitoring(nodeid);
  }

  /** Asks on a node whether it may reboot, once no simulation is running. By default, it takes no lock. */
  async askForReboot(nodeid: number, args = ['--dry-run']): Promise<RebootAnswer> {
    const { stdout } = await runMayRebootWithChecks(
      this.lab,
      nodeid,
      ['--json', ...args],
      this.#release,
    );
    return JSON.parse(stdout);
  }

  /** Whether the database serves clients, and has a working instance on each node. */
  async worksEverywhere(): Promise<boolean> {
    return (
      this.servingNodes.length > 0 && this.workingNodes.length === this.layout.nodes
    );
  }

  /** Removes the lab. */
  async close(): Promise<void> {
    await this.lab.down();
  }

  /** Returns Pacemaker's first configuration. */
  protected createCib(): string {
    return createCib(this.layout);
  }

  /** Removes what a real loss of power would, besides processes and state files. */
  protected async afterPowerLoss(_nodeid: number): Promise<void> {}

  /** Waits until a condition holds, and throws if it does not. */
  async waitFor(subject: string, condition: () => unknown): Promise<void> {
    if (!(await pollUntil(async () => Boolean(await condition()), TIMEOUT_MS, 1_000)))
      throw new Error(`Timed out while waiting for ${subject}`);
  }

  #startPacemaker(nodeid: number): void {
    this.#pacemakers.set(
      nodeid,
      new Pacemaker(this.lab, nodeid, this.createCib(), `node${nodeid}`),
    );
  }

  async #startMonitoring(nodeid: number): Promise<void> {
    const { pacemakerHelper } = buildRelease(this.#release);
    await startPacemakerHelper(this.lab, nodeid, [], pacemakerHelper);
    await this.#startExporter(nodeid);
  }

  async #startExporter(nodeid: number): Promise<void> {
    const options = createOptionsWithStateDir(this.lab, nodeid);
    const exporter = new Exporter(this.lab, nodeid, options, [], this.#release);
    this.exporters.set(nodeid, { exporter, startedAt: Date.now() });
    await exporter.scrapeUntil(isUp, TIMEOUT_MS, 500);
  }

  #exec(command: string) {
    return this.lab.exec(this.poweredNodes[0] as number, 'sh', ['-c', command]);
  }

  #listNodes(...states: readonly Instance['state'][]): number[] {
    return this.instances
      .filter(({ state }) => states.includes(state))
      .map(({ nodeid }) => nodeid);
  }

  #getPath(nodeid: number, name: string): string {
    return join(this.lab.node(nodeid).runDir, name);
  }

  #removeFiles(nodeid: number, pattern: RegExp): void {
    for (const name of readdirSync(this.lab.node(nodeid).runDir))
      if (pattern.test(name))
        rmSync(this.#getPath(nodeid, name), {
          recursive: true,
          force: true,
          maxRetries: 9,
        });
  }
}
