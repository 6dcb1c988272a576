import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { generateCorosyncConf } from '../lab/corosync-conf.ts';
import {
  createOptionsWithStateDir,
  Exporter,
  getConfigFilePath,
} from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { Pacemaker } from '../lab/pacemaker.ts';
import { pollUntil } from '../lab/processes.ts';
import { startQdevice } from '../lab/qdevice.ts';
import { buildRelease, isRelease, type Release } from '../lab/releases.ts';
import {
  startPacemakerHelper,
  startPacemakerWithResources,
  waitForResources,
} from '../lab/services.ts';

const { RELEASE: release = 'current' } = process.env;
if (!isRelease(release)) throw new Error(`RELEASE=${release} is not a release`);

/** The release of the exporters and helpers. An earlier one shows that a test can fail. */
export const RELEASE: Release = release;

/** What varies in corosync.conf. The texts are its lines, separated by semicolons. */
export interface Config {
  readonly nodes: number;
  readonly links: readonly number[];
  readonly totem: string;
  readonly quorum: string;
  /** Further lines in the section of node2. */
  readonly node2: string;
  readonly otherSections: string;
}

/** The exporter.yml of each node. */
const EXPORTER_SETTINGS = ['', 'collector.stats: .', 'metrics-only: true'];

const SHOW_COROSYNC = `
  corosync-quorumtool -s -i | grep -vE '^(Date|Ring ID)'
  corosync-cfgtool -s
  corosync-cmapctl totem. quorum. nodelist. logging. uidgid. config. runtime.config. runtime.votequorum. |
    grep -v '^logging.logfile '`;
/** The order of a clone's instances varies from run to run. */
const SHOW_PACEMAKER = `
  crm_resource --wait --timeout 20s &&
    crm_mon --one-shot --inactive --exclude=summary | grep -v 'last updated' | sort`;

/** A cluster of up to three nodes, with the means of its administrator. */
export class AdministeredCluster {
  readonly lab: Lab;
  readonly #hasExporters: boolean;
  readonly #running = new Set([1, 2, 3]);
  #config: Config = {
    nodes: 3,
    links: [0, 1],
    totem: '',
    quorum: '',
    node2: '',
    otherSections: '',
  };
  #exporters: Exporter[] = [];
  #qdevices: ChildProcess[] = [];
  #pacemakers: Pacemaker[] = [];
  /** The commands of the current operation, with their exit statuses. */
  #commands: string[] = [];

  private constructor(lab: Lab, hasExporters: boolean) {
    this.lab = lab;
    this.#hasExporters = hasExporters;
  }

  /** Starts three nodes, and optionally their exporters, which are scraped every second. */
  static async up(hasExporters: boolean): Promise<AdministeredCluster> {
    const lab = await Lab.up({
      nodes: 3,
      links: 3,
      configure: (text) => text.replace(/^ *ring2_addr.*\n/gm, ''),
    });
    const cluster = new AdministeredCluster(lab, hasExporters);
    await cluster.restartExporters('SIGTERM');
    const scrape = 'while sleep 1; do curl --max-time 10 localhost:15405/metrics; done';
    for (const { nodeid } of cluster.#exporters)
      lab.spawn(nodeid, 'sh', ['-c', scrape], { stdio: 'ignore' });
    return cluster;
  }

  /** Runs a shell command, and throws unless it succeeds, or fails, as expected. */
  async run(command: string, { nodeid = 1, fails = false } = {}): Promise<void> {
    const { code, stderr } = await this.lab.exec(nodeid, 'sh', ['-ec', command]);
    this.#commands.push(`${command}: status ${code}`);
    if ((code !== 0) !== fails)
      throw new Error(`${command}: status ${code}: ${stderr}`);
  }

  /** Runs a command of the exporter as root, if the cluster has exporters. */
  async runExporter(...args: string[]): Promise<void> {
    if (this.#hasExporters)
      await this.lab.exec(1, buildRelease(RELEASE).exporter, args);
  }

  /** Changes corosync.conf on all nodes. */
  edit(change: Partial<Config>): void {
    this.#config = { ...this.#config, ...change };
    const { nodes, links, totem, quorum, node2, otherSections } = this.#config;
    for (const node of this.lab.nodes)
      node.configure(() =>
        `${generateCorosyncConf(nodes, 3, dirname(node.logFile))}${otherSections};`
          .replace(/^ *ring(\d)_addr.*\n/gm, (line, link) =>
            links.includes(Number(link)) ? line : '',
          )
          .replace('crypto_hash: none', `$&;${totem}`)
          .replace('corosync_votequorum', `$&;${quorum}`)
          .replace(/ring\d_addr.*\.2(?=\n *})/, `$&;${node2}`)
          .replaceAll(';', '\n'),
      );
  }

  /** Changes corosync.conf and reloads it, as pcs, crmsh and pvecm do. */
  async reload(change: Partial<Config>, { fails = false } = {}): Promise<void> {
    this.edit(change);
    await this.run('corosync-cfgtool -R', { fails });
  }

  /** Starts Corosync on these nodes, and Pacemaker if the cluster has it. */
  async start(...nodeids: number[]): Promise<void> {
    for (const nodeid of nodeids) {
      this.#running.add(nodeid);
      await this.lab.node(nodeid).start();
      if (this.#pacemakers.length > 0)
        this.#pacemakers[nodeid - 1] = new Pacemaker(this.lab, nodeid);
    }
  }

  /** Stops a node cleanly, or waits until a command on node1 has stopped it. */
  async stop(nodeid: number, command?: string): Promise<void> {
    const node = this.lab.node(nodeid);
    this.#running.delete(nodeid);
    await this.#pacemakers[nodeid - 1]?.stop();
    await (command ? this.run(command) : node.stop());
    if (!(await pollUntil(() => node.pid === undefined, 60_000)))
      throw new Error(`${node.name} has not stopped`);
  }

  async crash(...nodeids: number[]): Promise<void> {
    for (const nodeid of nodeids) {
      this.#running.delete(nodeid);
      await (this.#pacemakers[nodeid - 1]?.killNode() ?? this.lab.node(nodeid).kill());
    }
  }

  /** Stops all nodes, changes corosync.conf, and starts these nodes. */
  async restart(change: Partial<Config>, ...nodeids: number[]): Promise<void> {
    for (const nodeid of [...this.#running]) await this.stop(nodeid);
    this.edit(change);
    await this.start(...nodeids);
  }

  startQdevices(): void {
    this.#qdevices = [...this.#running].map((nodeid) => startQdevice(this.lab, nodeid));
  }

  async stopQdevices(): Promise<void> {
    for (const child of this.#qdevices.splice(0))
      if (child.kill()) await once(child, 'exit');
  }

  /** Starts Pacemaker, and beside exporters also its helper. */
  async startPacemaker(): Promise<void> {
    this.#pacemakers = await startPacemakerWithResources(this.lab);
    await waitForResources(this.lab);
    // The helper gets its access in this way, which shows in cmap.
    for (const { nodeid, configFile } of this.lab.nodes) {
      const access = `${dirname(configFile)}/uidgid.d/helper`;
      writeFileSync(access, 'uidgid {\n  gid: 65534\n}\n');
      await this.run('corosync-cmapctl -s uidgid.gid.65534 u8 1', { nodeid });
    }
    const { pacemakerHelper } = buildRelease(RELEASE);
    for (const { nodeid } of this.#exporters)
      await startPacemakerHelper(this.lab, nodeid, [], pacemakerHelper);
  }

  async restartExporters(signal: NodeJS.Signals): Promise<void> {
    if (!this.#hasExporters) return;
    await Promise.all(this.#exporters.map((exporter) => exporter.stop(signal)));
    this.#exporters = this.lab.nodes.map(({ nodeid }) => {
      const settings = EXPORTER_SETTINGS[nodeid - 1] ?? '';
      writeFileSync(getConfigFilePath(this.lab, nodeid), settings);
      const options = createOptionsWithStateDir(this.lab, nodeid);
      return new Exporter(this.lab, nodeid, options, [], RELEASE);
    });
  }

  /** Waits until the exporter of every running node reads Corosync, and node1's has a prediction. */
  async waitForExporters(): Promise<void> {
    for (const exporter of this.#exporters) {
      if (!this.#running.has(exporter.nodeid)) continue;
      const needsPacemaker = exporter.nodeid === 1 && this.#pacemakers.length > 0;
      await exporter.scrapeUntil(
        ({ value }) =>
          value('corosync_config_version') !== undefined &&
          (!needsPacemaker || value('pacemaker_up') === 1),
        300_000,
        500,
      );
    }
  }

  /** Forgets the commands of the previous operation. */
  beginOperation(): void {
    this.#commands = [];
  }

  /** Lists the nodes whose Corosync has died, and the reports of AddressSanitizer. */
  listCrashes(): string[] {
    return this.lab.nodes.flatMap(({ nodeid, name, pid, logFile }) => [
      ...(this.#running.has(nodeid) && pid === undefined ? [`${name} has died`] : []),
      ...(readFileSync(logFile, 'utf8').match(/SUMMARY: AddressSanitizer.*/g) ?? []),
    ]);
  }

  /** Returns what the cluster's own tools show, or undefined until all nodes have joined. */
  async observe(): Promise<string[] | undefined> {
    const lines = [...this.#commands];
    for (const nodeid of [...this.#running].sort()) {
      const membership = await this.lab.readMembership(nodeid);
      if (membership?.members.length !== this.#running.size) return undefined;
      const { stdout } = await this.lab.exec(nodeid, 'sh', ['-c', SHOW_COROSYNC]);
      lines.push(...stdout.split('\n').map((line) => `node${nodeid}: ${line}`));
    }
    if (this.#pacemakers.length === 0) return lines;
    const { code, stdout } = await this.lab.exec(1, 'sh', ['-c', SHOW_PACEMAKER]);
    return code === 0 && !stdout.includes('pending')
      ? [...lines, ...stdout.split('\n')]
      : undefined;
  }
}
