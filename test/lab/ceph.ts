import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from './lab.ts';
import { getLinkAddress, MANAGEMENT_LINK } from './network.ts';
import { collectOutput, PIPED_SPAWN_OPTIONS, pollUntil } from './processes.ts';

/** The only pool that holds data. It has three replicas, and needs two to accept writes. */
export const CEPH_POOL = 'data';

const PLACEMENT_GROUPS = 8;
const SETTLED_STATE = /\b(active|peered)\b/;

const getAddress = (nodeid: number): string => getLinkAddress(nodeid, MANAGEMENT_LINK);
const getMonitorAddress = (nodeid: number): string => `v2:${getAddress(nodeid)}:3300`;

/**
 * A real Ceph cluster in a lab, without authentication. Every node runs a monitor and an
 * OSD on a sparse file. The only manager runs outside, so that it can report on the
 * placement groups throughout a reboot. `Lab.down()` removes everything.
 */
export class LabCeph {
  /** Spawn options with which a command finds this cluster, and its output can be collected. */
  readonly spawnOptions: SpawnOptions;
  readonly #lab: Lab;
  readonly #directory: string;
  /** The running daemons, by name. */
  readonly #daemons = new Map<string, ChildProcess>();

  private constructor(lab: Lab) {
    this.#lab = lab;
    this.#directory = join(lab.directory, 'ceph');
    const env = { ...process.env, CEPH_CONF: join(this.#directory, 'ceph.conf') };
    this.spawnOptions = { ...PIPED_SPAWN_OPTIONS, env };
  }

  /** Creates and starts the cluster, and waits until its placement groups are clean. */
  static async up(lab: Lab): Promise<LabCeph> {
    const ceph = new LabCeph(lab);
    const nodeids = lab.nodes.map(({ nodeid }) => nodeid);
    await ceph.#createMonitors();
    for (const nodeid of nodeids) ceph.startMonitor(nodeid);
    const stdio = 'ignore';
    lab.spawnOutside('ceph-mgr', ['-f', '-i', 'outside'], {
      ...ceph.spawnOptions,
      stdio,
    });
    await Promise.all(nodeids.map((nodeid) => ceph.#createOsd(nodeid)));
    for (const nodeid of nodeids) ceph.startOsd(nodeid);
    await ceph.run('osd', 'pool', 'create', CEPH_POOL, `${PLACEMENT_GROUPS}`);
    await ceph.waitUntilClean();
    return ceph;
  }

  /** Runs `ceph` outside the nodes, and returns its output. Throws if it fails. */
  run(...args: string[]): Promise<string> {
    return this.#runOutside('ceph', args);
  }

  /** Waits until all placement groups of the pool are active and clean. Throws on timeout. */
  async waitUntilClean(): Promise<void> {
    const isClean = async (): Promise<boolean> => {
      const groups = await this.#listGroups();
      const clean = groups.filter(({ state }) => state === 'active+clean');
      return clean.length === PLACEMENT_GROUPS;
    };
    if (!(await pollUntil(() => isClean().catch(() => false), 300_000, 3_000)))
      throw new Error(`Ceph did not become clean:\n${await this.run('status')}`);
  }

  /** Starts a node's monitor, whose ID is the node's name. It does not wait. */
  startMonitor(nodeid: number): void {
    this.#start(nodeid, 'mon', this.#lab.node(nodeid).name, []);
  }

  /** Starts a node's OSD, whose ID is the node ID. It does not wait. */
  startOsd(nodeid: number): void {
    this.#start(nodeid, 'osd', `${nodeid}`, [
      `--public-addr=${getAddress(nodeid)}`,
      `--cluster-addr=${getAddress(nodeid)}`,
      `--crush-location=root=default host=${this.#lab.node(nodeid).name}`,
    ]);
  }

  /**
   * Stops a node's OSD and then its monitor with SIGTERM, as a shutdown does. Peering needs
   * the monitors, so it gets time to finish before they have to hold an election.
   */
  async stopNode(nodeid: number): Promise<void> {
    await this.#stop(`osd.${nodeid}`);
    const hasPeered = async (): Promise<boolean> =>
      (await this.#listGroups()).every(
        ({ state, acting }) => !acting.includes(nodeid) && SETTLED_STATE.test(state),
      );
    await pollUntil(hasPeered, 20_000, 500);
    await this.#stop(`mon.${this.#lab.node(nodeid).name}`);
  }

  /** Sends a signal to a running daemon, such as `osd.1`. */
  signal(name: string, signal: NodeJS.Signals): void {
    if (!this.#daemons.get(name)?.kill(signal))
      throw new Error(`${name} is not running`);
  }

  #start(nodeid: number, type: string, id: string, args: readonly string[]): void {
    const name = `${type}.${id}`;
    const options: SpawnOptions = { ...this.spawnOptions, stdio: 'ignore' };
    const daemon = this.#lab.spawn(
      nodeid,
      `ceph-${type}`,
      ['-f', '-i', id, ...args],
      options,
    );
    this.#daemons.set(
      name,
      daemon.once('exit', () => this.#daemons.delete(name)),
    );
  }

  async #stop(name: string): Promise<void> {
    const daemon = this.#daemons.get(name);
    if (daemon?.kill('SIGTERM')) await once(daemon, 'exit');
  }

  async #listGroups(): Promise<{ state: string; acting: number[] }[]> {
    const output = await this.run('pg', 'ls-by-pool', CEPH_POOL, '--format=json');
    return JSON.parse(output).pg_stats ?? [];
  }

  async #createMonitors(): Promise<void> {
    const { nodes } = this.#lab;
    const fsid = randomUUID();
    const monmap = join(this.#directory, 'monmap');
    mkdirSync(join(this.#directory, 'mgr.outside'), { recursive: true });
    writeFileSync(join(this.#directory, 'ceph.conf'), this.#formatConfig(fsid));
    const monitors = nodes.flatMap(({ nodeid, name }) => [
      '--addv',
      name,
      `[${getMonitorAddress(nodeid)}]`,
    ]);
    await this.#runOutside('monmaptool', [
      '--create',
      '--fsid',
      fsid,
      ...monitors,
      monmap,
    ]);
    for (const { name } of nodes)
      await this.#runOutside('ceph-mon', ['-i', name, '--mkfs', '--monmap', monmap]);
  }

  async #createOsd(nodeid: number): Promise<void> {
    const uuid = randomUUID();
    await this.run('osd', 'new', uuid, `${nodeid}`);
    mkdirSync(join(this.#directory, `osd.${nodeid}`));
    await this.#runOutside('ceph-osd', [
      '-i',
      `${nodeid}`,
      '--mkfs',
      '--osd-uuid',
      uuid,
    ]);
  }

  async #runOutside(command: string, args: readonly string[]): Promise<string> {
    const child = this.#lab.spawnOutside(command, args, this.spawnOptions);
    const { code, stdout, stderr } = await collectOutput(child, 120_000);
    if (code !== 0) throw new Error(`${command} ${args.join(' ')}: ${stderr}`);
    return stdout;
  }

  #formatConfig(fsid: string): string {
    const directory = this.#directory;
    return `[global]
fsid = ${fsid}
mon_host = ${this.#lab.nodes.map(({ nodeid }) => getMonitorAddress(nodeid))}
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
run_dir = ${directory}
crash_dir = ${directory}
log_file = ${directory}/$name.log
mon_cluster_log_file = ${directory}/cluster.log
mon_data = ${directory}/$name
mgr_data = ${directory}/$name
osd_data = ${directory}/$name
mgr_initial_modules =
mgr_stats_period = 1
bluestore_block_size = 1G
osd_op_num_shards = 1
osd_pool_default_size = 3
osd_pool_default_min_size = 2
osd_pool_default_pg_autoscale_mode = off
`;
  }
}
