import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from '../lab/lab.ts';
import { getLinkAddress, MANAGEMENT_LINK } from '../lab/network.ts';
import { readProcessStat, readProcFile, sendSignal } from '../lab/processes.ts';

const INSTALL_DIRECTORY = '/usr/lib/postgresql';
const versions = existsSync(INSTALL_DIRECTORY) ? readdirSync(INSTALL_DIRECTORY) : [];
/** The programs of the newest installed PostgreSQL. */
export const POSTGRES_BIN = `${INSTALL_DIRECTORY}/${Math.max(...versions.map(Number))}/bin`;
/** The address that follows the primary. Clients and replicas connect to it. */
export const POSTGRES_ADDRESS: string = getLinkAddress(100, MANAGEMENT_LINK);
/** The lag beyond which PAF gives a replica a negative score. */
export const MAX_LAG_BYTES = 4_000_000;
/** Each node has its own /run, and the lab keeps this directory through a loss of power. */
const DATA = '/run/pg/data';

/** The parameters of the agent pgsqlms. */
export const PAF_PARAMETERS = {
  bindir: POSTGRES_BIN,
  pgdata: DATA,
  pghost: '/run/postgresql',
  maxlag: MAX_LAG_BYTES,
};

const SETTINGS = `
listen_addresses = '*'
shared_buffers = 16MB
fsync = off
max_connections = 300
synchronous_standby_names = 'ANY 1 (*)'
wal_keep_size = 256MB
wal_sender_timeout = 10min
wal_retrieve_retry_interval = 1s
logging_collector = on
log_directory = '/run/pg/log'
include 'node.conf'`;

/** Above the highest process ID that Linux assigns. */
const UNUSED_PID = 2 ** 22 + 1;

const AS_POSTGRES =
  'setpriv --reuid=postgres --regid=postgres --init-groups env HOME=/run/pg';

/** The files and processes of PostgreSQL on one node of a lab. */
export class PostgresServer {
  readonly #lab: Lab;
  readonly #nodeid: number;

  constructor(lab: Lab, nodeid: number) {
    this.#lab = lab;
    this.#nodeid = nodeid;
  }

  /** Undefined unless the server is running. */
  get role(): 'primary' | 'replica' | undefined {
    if (readProcessStat(this.#pid)?.command !== 'postgres') return undefined;
    return existsSync(this.#getPath('standby.signal')) ? 'replica' : 'primary';
  }

  /** Creates a new database with the table `beats`, and runs it during `task`. */
  async initialize(task: () => Promise<unknown>): Promise<void> {
    await this.#createDirectories();
    await this.#run(`${AS_POSTGRES} ${POSTGRES_BIN}/initdb --no-sync --auth=trust ${DATA}
      echo "${SETTINGS}" >>${DATA}/postgresql.conf`);
    await this.#writeNodeFiles();
    const control = `${AS_POSTGRES} ${POSTGRES_BIN}/pg_ctl --pgdata=${DATA} --log=/run/pg/start.log`;
    await this.#run(`${control} start`);
    await this.query('create table beats (n int)');
    await task();
    await this.#run(`${control} stop`);
  }

  /** Replaces the data of the stopped server with a copy from a primary. */
  async copyFrom(host: string): Promise<void> {
    this.releaseSharedMemory();
    await this.#createDirectories();
    await this.#run(`rm -rf ${DATA}
      ${AS_POSTGRES} ${POSTGRES_BIN}/pg_basebackup --host=${host} --pgdata=${DATA} --checkpoint=fast --no-sync
      ${AS_POSTGRES} touch ${DATA}/standby.signal`);
    await this.#writeNodeFiles();
  }

  /** Sets the user as which the server replicates. One that does not exist breaks the replication. */
  async setReplicationUser(user: string): Promise<void> {
    await this.#writeNodeFiles(user);
    if (this.role) sendSignal(this.#pid, 'SIGHUP');
  }

  /** Runs a statement whose commit waits for no replica. */
  async query(sql: string): Promise<void> {
    await this.#run(
      `PGOPTIONS=--synchronous_commit=local ${POSTGRES_BIN}/psql --host=/run/postgresql --username=postgres --no-psqlrc --command="${sql}"`,
    );
  }

  /** Lists the processes of the server, with a title such as "postgres: walreceiver". */
  listProcesses(title = /^/): number[] {
    if (this.role === undefined) return [];
    const children = readProcFile(`/proc/${this.#pid}/task/${this.#pid}/children`);
    return [this.#pid, ...children.split(' ').filter(Boolean).map(Number)].filter(
      (pid) => title.test(readProcFile(`/proc/${pid}/cmdline`)),
    );
  }

  /** Kills the server, and leaves a stale PID file. */
  crash(): void {
    const pids = this.listProcesses();
    if (pids.length === 0) return;
    for (const pid of pids) sendSignal(pid, 'SIGSTOP');
    // Until init has reaped the process, both lock files would prevent a restart, and cause a fencing.
    rmSync(join(this.#lab.node(this.#nodeid).runDir, 'postgresql/.s.PGSQL.5432.lock'));
    writeFileSync(
      this.#getPath('postmaster.pid'),
      [UNUSED_PID, ...this.#readPidFile().slice(1)].join('\n'),
    );
    for (const pid of pids) sendSignal(pid, 'SIGKILL');
  }

  /** A killed server leaves a System V segment behind, which belongs to no lab. */
  releaseSharedMemory(): void {
    const [, id] = this.#readPidFile()[6]?.trim().split(/\s+/) ?? [];
    if (id) spawnSync('ipcrm', ['--shmem-id', id]);
  }

  get #pid(): number {
    return Number(this.#readPidFile()[0]);
  }

  #readPidFile(): string[] {
    return readProcFile(this.#getPath('postmaster.pid')).split('\n');
  }

  #getPath(name: string): string {
    return join(this.#lab.node(this.#nodeid).runDir, 'pg/data', name);
  }

  #createDirectories(): Promise<void> {
    return this.#run(
      'chmod 755 /run; install -d -o postgres -g postgres /run/pg /run/postgresql',
    );
  }

  /** PAF requires the node's name in the connection, and that no server can replicate from itself. */
  #writeNodeFiles(user = 'postgres'): Promise<void> {
    const ownAddress = getLinkAddress(this.#nodeid, MANAGEMENT_LINK);
    const rules = [
      'local all all trust',
      `host replication all ${ownAddress}/32 reject`,
      `host replication all ${POSTGRES_ADDRESS}/32 reject`,
      'host replication all samenet trust',
      'host all all samenet trust',
    ];
    const connection = `host=${POSTGRES_ADDRESS} user=${user} application_name=node${this.#nodeid} connect_timeout=3`;
    return this.#run(`echo '${rules.join('\n')}' >${DATA}/pg_hba.conf
      echo "primary_conninfo = '${connection}'" >${DATA}/node.conf
      chown postgres ${DATA}/node.conf`);
  }

  async #run(script: string): Promise<void> {
    const { code, stderr } = await this.#lab.exec(this.#nodeid, 'sh', [
      '-ec',
      `cd /\n${script}`,
    ]);
    if (code !== 0) throw new Error(`node${this.#nodeid}: ${script}: ${stderr}`);
  }
}
