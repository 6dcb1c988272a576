import { readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseHistoryFile } from '../../exporter/formats/history-file.ts';
import {
  getRingId,
  isRecordedByLocalNode,
} from '../../exporter/history/membership-record.ts';
import { readHistoryFile } from '../history/lab-history.ts';
import { generateCorosyncConf } from '../lab/corosync-conf.ts';
import type { CorosyncNode } from '../lab/corosync-node.ts';
import { createOptionsWithStateDir, Exporter } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { getLinkAddress } from '../lab/network.ts';
import { pollUntil } from '../lab/processes.ts';
import type { Release } from '../lab/releases.ts';

/** An installation in one of the lab's namespaces, whose address it has. */
export interface Machine {
  readonly host: CorosyncNode;
  exporter?: Exporter | undefined;
  /** How often it has lost power since it was last given an ID and a name. */
  failures: number;
}

/** An entry of the nodelist. */
export interface Member {
  readonly machine: Machine;
  readonly id: number;
  readonly name: string;
}

const NAMESPACES = 6;
const TIMEOUT_MS = 240_000;

/** The machines of an administrator, and the operations that build and change their cluster. */
export class Site {
  readonly lab: Lab;
  members: readonly Member[] = [];
  /** Machines that were removed in good order. They keep their disks. */
  retired: readonly Machine[] = [];
  /** Every real failure. */
  readonly failures: { readonly name: string; readonly time: number }[] = [];
  readonly #release: Release;

  private constructor(lab: Lab, release: Release) {
    this.lab = lab;
    this.#release = release;
  }

  static async create(release: Release): Promise<Site> {
    const lab = await Lab.up({ nodes: NAMESPACES });
    await Promise.all(lab.nodes.map((node) => node.stop()));
    return new Site(lab, release);
  }

  /** The namespaces that no member uses. */
  get freeHosts(): readonly CorosyncNode[] {
    return this.lab.nodes.filter((host) =>
      this.members.every(({ machine }) => machine.host !== host),
    );
  }

  /** Installs a machine that has been up for a day. Debian's stock Corosync is a cluster of one. */
  async install(host: CorosyncNode, isStock: boolean): Promise<Machine> {
    this.retired = this.retired.filter((machine) => machine.host !== host);
    const machine = { host, failures: 0 };
    const directory = dirname(host.stateDir);
    const bootedAt = Math.round(Date.now() / 1000) - 86_400;
    host.reboot();
    writeFileSync(join(directory, 'stat'), `btime ${bootedAt}\n`);
    utimesSync(join(directory, 'boot'), bootedAt, bootedAt);
    emptyDirectory(host.stateDir);
    this.deleteCorosyncState(machine);
    rmSync(host.configFile, { force: true });
    if (isStock) {
      writeConfig(host, 'debian', [formatNode(1, 'node1', '127.0.0.1')]);
      await host.start();
    }
    await this.startExporter(machine);
    return machine;
  }

  deleteCorosyncState({ host }: Machine): void {
    emptyDirectory(join(dirname(host.stateDir), 'state'));
  }

  async startExporter(machine: Machine): Promise<void> {
    const { nodeid } = machine.host;
    const options = createOptionsWithStateDir(this.lab, nodeid);
    machine.exporter = new Exporter(this.lab, nodeid, options, [], this.#release);
    await machine.exporter.scrapeUntil(() => true, TIMEOUT_MS, 700);
  }

  /** Writes the nodelist on its machines, and reloads it if the cluster is running. */
  async configure(members: readonly Member[]): Promise<void> {
    this.members = members;
    const nodes = members.map(({ id, name, machine }) =>
      formatNode(id, name, getLinkAddress(machine.host.nodeid, 0)),
    );
    for (const { machine } of members) writeConfig(machine.host, 'prod', nodes);
    const running = members.filter(({ machine }) => machine.host.pid !== undefined);
    const [first] = running;
    if (first)
      await this.lab.exec(first.machine.host.nodeid, 'corosync-cfgtool', ['-R']);
    // An administrator is slower than the exporters.
    for (const { machine } of running)
      await machine.exporter?.scrapeUntil(
        ({ body }) =>
          body.match(/^corosync_membership_member\{/gm)?.length === members.length,
        TIMEOUT_MS,
        500,
      );
  }

  /** Stops Corosync cleanly, and waits for the exporter to notice. */
  async stopCorosync({ host, exporter }: Machine): Promise<void> {
    await host.stop();
    await exporter?.scrapeUntil(
      ({ value }) => value('corosync_up') === 0,
      TIMEOUT_MS,
      500,
    );
  }

  async shutDown(machine: Machine): Promise<void> {
    await machine.exporter?.stop('SIGTERM');
    machine.exporter = undefined;
    await machine.host.stop();
    machine.host.reboot();
  }

  async cutPower({ machine, name }: Member): Promise<void> {
    const { host } = machine;
    this.failures.push({ name, time: Date.now() });
    machine.failures += 1;
    // A Corosync that outlived the exporter would announce its exit.
    host.freeze();
    await machine.exporter?.stop('SIGKILL');
    machine.exporter = undefined;
    await host.kill();
    rmSync(join(host.runDir, 'corosync.pid'), { force: true });
    host.reboot();
  }

  /** Starts what is not running on the members. */
  async start(): Promise<void> {
    await Promise.all(
      this.members.map(async ({ machine }) => {
        if (machine.host.pid === undefined) await machine.host.start();
        if (!machine.exporter) await this.startExporter(machine);
      }),
    );
    await this.waitForRing(this.members);
  }

  async waitForRing(members: readonly Member[]): Promise<void> {
    const ids = members.map(({ id }) => id).sort();
    for (const { machine } of members)
      await this.lab.waitForMembership(machine.host.nodeid, ids);
  }

  /** Waits until each exporter has stored the others' records of the current ring. */
  async waitForHistoryExchange(): Promise<void> {
    const hasAllRecords = ({ machine }: Member): boolean => {
      const text = readHistoryFile(this.lab, machine.host.nodeid);
      const { records } = parseHistoryFile(text, '');
      const current = records.findLast(isRecordedByLocalNode);
      const ofRing = records.filter(
        (record) =>
          current &&
          !current.corosyncStopped &&
          getRingId(record) === getRingId(current),
      );
      return this.members.every(({ id }) => ofRing.some(({ nodeId }) => nodeId === id));
    };
    // Without scrapes, an exporter reads only every 16 s.
    const isDone = async (): Promise<boolean> => {
      for (const { machine } of this.members) await machine.exporter?.scrape();
      return this.members.every(hasAllRecords);
    };
    if (!(await pollUntil(isDone, TIMEOUT_MS, 3_000)))
      throw new Error('The exporters have not exchanged their histories');
  }
}

const formatNode = (id: number, name: string, address: string): string =>
  `  node {\n    nodeid: ${id}\n    name: ${name}\n    ring0_addr: ${address}\n  }\n`;

function writeConfig(
  host: CorosyncNode,
  cluster: string,
  nodes: readonly string[],
): void {
  const text = generateCorosyncConf(0, 1, dirname(host.stateDir))
    .replace('cluster_name: lab', `cluster_name: ${cluster}`)
    .replace('nodelist {\n\n', `nodelist {\n${nodes.join('')}`);
  writeFileSync(host.configFile, text);
}

function emptyDirectory(directory: string): void {
  for (const name of readdirSync(directory))
    rmSync(join(directory, name), { recursive: true });
}
