import { readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseHistoryFile } from '../../exporter/formats/history-file.ts';
import {
  getRingId,
  isRecordedByLocalNode,
  type MembershipRecord,
} from '../../exporter/model/membership-record.ts';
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

/** A loss of power that the test has caused. */
export interface Failure {
  readonly machine: Machine;
  readonly id: number;
  readonly name: string;
  readonly time: number;
  /** The machines that must list it from now on, each with the process that must count it. */
  readonly witnesses: Map<Machine, Exporter | undefined>;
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
  readonly failures: Failure[] = [];
  /** The release of the exporters that are started next. */
  release: Release;
  /** The lab's network of each link in corosync.conf, by link number. */
  networks: readonly (number | undefined)[] = [0, 1];

  private constructor(lab: Lab, release: Release) {
    this.lab = lab;
    this.release = release;
  }

  static async create(release: Release): Promise<Site> {
    const lab = await Lab.up({ nodes: NAMESPACES, links: 2 });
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
      writeConfig(host, 'debian', [formatNode(1, 'node1', ['127.0.0.1'])]);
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
    machine.exporter = new Exporter(this.lab, nodeid, options, [], this.release);
    await machine.exporter.scrapeUntil(() => true, TIMEOUT_MS, 700);
  }

  /** Writes the nodelist on its machines, and reloads it if the cluster is running. */
  async configure(members: readonly Member[]): Promise<void> {
    this.members = members;
    const nodes = members.map(({ id, name, machine }) =>
      formatNode(
        id,
        name,
        this.networks.map((network) =>
          network === undefined
            ? undefined
            : getLinkAddress(machine.host.nodeid, network),
        ),
      ),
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
          body.match(/^corosync_membership_member\{/gm)?.length === members.length &&
          members.every(({ id, name }) =>
            body.includes(`node_id="${id}",node="${name}"`),
          ) &&
          /^corosync_link_connected.*link="0"/m.test(body) ===
            (this.networks[0] !== undefined),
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

  async cutPower({ machine, id, name }: Member): Promise<Failure> {
    const { host } = machine;
    const failure = { machine, id, name, time: Date.now(), witnesses: new Map() };
    this.failures.push(failure);
    machine.failures += 1;
    // A Corosync that outlived the exporter would announce its exit.
    host.freeze();
    await machine.exporter?.stop('SIGKILL');
    machine.exporter = undefined;
    await host.kill();
    rmSync(join(host.runDir, 'corosync.pid'), { force: true });
    host.reboot();
    return failure;
  }

  /** Starts what is not running on the members. */
  async start(members = this.members): Promise<void> {
    await Promise.all(
      members.map(async ({ machine }) => {
        if (machine.host.pid === undefined) await machine.host.start();
        if (!machine.exporter) await this.startExporter(machine);
      }),
    );
    await this.waitForRing(members);
  }

  async waitForRing(members: readonly Member[]): Promise<void> {
    const ids = members.map(({ id }) => id).sort();
    for (const { machine } of members)
      await this.lab.waitForMembership(
        machine.host.nodeid,
        ids,
        2 * ids.length > this.members.length,
      );
  }

  /** Waits until each exporter has stored the others' records of the current ring. */
  async waitForHistoryExchange(): Promise<void> {
    await this.#waitForRecords('exchanged their histories', (records) => {
      const current = records.findLast(isRecordedByLocalNode);
      const ofRing = records.filter(
        (record) =>
          current &&
          !current.corosyncStopped &&
          getRingId(record) === getRingId(current),
      );
      return this.members.every(({ id }) => ofRing.some(({ nodeId }) => nodeId === id));
    });
  }

  /** Waits until no exporter has records about a node that was removed. */
  async waitForClosing(): Promise<void> {
    const ids = this.members.map(({ id }) => id);
    await this.#waitForRecords('closed their records', (records) =>
      records.every(({ members }) => members.every((id) => ids.includes(id))),
    );
  }

  async #waitForRecords(
    goal: string,
    isReached: (records: readonly MembershipRecord[]) => boolean,
  ): Promise<void> {
    // Without scrapes, an exporter reads only every 16 s.
    const isDone = async (): Promise<boolean> => {
      for (const { machine } of this.members) await machine.exporter?.scrape();
      return this.members.every(({ machine }) =>
        isReached(
          parseHistoryFile(readHistoryFile(this.lab, machine.host.nodeid), '').records,
        ),
      );
    };
    if (!(await pollUntil(isDone, TIMEOUT_MS, 3_000)))
      throw new Error(`The exporters have not ${goal}`);
  }
}

function formatNode(
  id: number,
  name: string,
  addresses: readonly (string | undefined)[],
): string {
  const links = addresses.map((address, link) =>
    address ? `    ring${link}_addr: ${address}\n` : '',
  );
  return `  node {\n    nodeid: ${id}\n    name: ${name}\n${links.join('')}  }\n`;
}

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
