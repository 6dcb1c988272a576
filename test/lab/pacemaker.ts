import type { ChildProcess } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Lab } from './lab.ts';
import { pollUntil, readProcessStat, readProcFile, sendSignal } from './processes.ts';

const FENCE_AGENT = fileURLToPath(new URL('fence-device', import.meta.url));

// Each node gets its own directories, and a test agent replaces fence_legacy. Pacemaker
// reboots a node after a fatal error, so it must be unable to reset the host.
const START_SCRIPT = `
  mkdir -p "$1/lib/cib" "$1/lib/pengine" "$1/lib/cores" "$1/lib/blackbox" "$1/log" /run/crm
  chown -R hacluster:haclient "$1" /run/crm
  mount --bind "$1/lib" /var/lib/pacemaker
  mount --bind "$1/log" /var/log/pacemaker
  mount --bind "$2" /usr/sbin/fence_legacy
  if [ -e "$3" ]; then mount --bind "$3" /usr/lib/ocf/resource.d/pacemaker/Stateful; fi
  if [ -e /proc/sysrq-trigger ]; then mount --bind /dev/null /proc/sysrq-trigger; fi
  if [ "$4" ]; then set -- unshare --uts sh -c 'hostname "$0" && exec "$@"' "$4"; else set --; fi
  exec "$@" setpriv --bounding-set -sys_boot -- pacemakerd -f`;

/** Returns the directory with the state and the logs of a node's Pacemaker. */
export const getPacemakerDirectory = (lab: Lab, nodeid: number): string =>
  join(lab.directory, lab.node(nodeid).name, 'pacemaker');

/** Returns where a test can put an agent that replaces ocf:pacemaker:Stateful on all nodes. */
export const getStatefulAgentPath = (lab: Lab): string =>
  join(lab.directory, 'Stateful');

/** A real Pacemaker on one node of a lab. */
export class Pacemaker {
  readonly #lab: Lab;
  readonly #nodeid: number;
  readonly #process: ChildProcess;

  /**
   * Starts pacemakerd. `cib` is the initial configuration, and is ignored on later starts.
   * `hostname` is for agents that take `uname -n` for the name of their node.
   */
  constructor(lab: Lab, nodeid: number, cib?: string, hostname = '') {
    this.#lab = lab;
    this.#nodeid = nodeid;
    const directory = getPacemakerDirectory(lab, nodeid);
    const cibFile = join(directory, 'lib', 'cib', 'cib.xml');
    mkdirSync(dirname(cibFile), { recursive: true });
    if (cib !== undefined && !existsSync(cibFile)) writeFileSync(cibFile, cib);
    const output = openSync(join(directory, 'output'), 'a');
    this.#process = lab.spawn(
      nodeid,
      'bash',
      [
        '-ec',
        START_SCRIPT,
        'pacemaker',
        directory,
        FENCE_AGENT,
        getStatefulAgentPath(lab),
        hostname,
      ],
      {
        stdio: ['ignore', output, output],
      },
    );
  }

  /** Returns the PID of the subdaemon with this command name, if it is running. */
  findDaemonPid(name: string): number | undefined {
    return this.#listSubdaemons().find((pid) => readProcessStat(pid)?.command === name);
  }

  /** Kills a subdaemon, and suspends pacemakerd so that it does not respawn it before `resume`. */
  killDaemon(name: string): void {
    const pid = this.findDaemonPid(name);
    if (pid === undefined) throw new Error(`${name} is not running`);
    sendSignal(this.#pid, 'SIGSTOP');
    sendSignal(pid, 'SIGKILL');
  }

  /** Resumes pacemakerd, which then respawns a killed subdaemon. */
  resume(): void {
    sendSignal(this.#pid, 'SIGCONT');
  }

  /** Suspends pacemakerd with SIGSTOP, and by default also its subdaemons. */
  freeze(includeSubdaemons = true): void {
    for (const pid of [this.#pid, ...(includeSubdaemons ? this.#listSubdaemons() : [])])
      sendSignal(pid, 'SIGSTOP');
  }

  /** Resumes pacemakerd and its subdaemons. */
  thaw(): void {
    for (const pid of [this.#pid, ...this.#listSubdaemons()])
      sendSignal(pid, 'SIGCONT');
  }

  /** Simulates a crash of the node: Corosync, Pacemaker and its resources all die. */
  async killNode(): Promise<void> {
    // If the daemons died first, Corosync would report that to the other nodes.
    this.freeze();
    const pids = [this.#pid, ...this.#listSubdaemons()];
    const node = this.#lab.node(this.#nodeid);
    await node.kill();
    for (const pid of pids) sendSignal(pid, 'SIGKILL');
    // ocf:pacemaker:Dummy and ocf:pacemaker:Stateful count as running while their state
    // file exists.
    for (const name of readdirSync(node.runDir))
      if (name.endsWith('.state')) rmSync(join(node.runDir, name));
  }

  /** Asks Pacemaker to shut down cleanly, and does not wait for it. */
  beginShutdown(): void {
    sendSignal(this.#pid, 'SIGTERM');
  }

  /** Shuts Pacemaker down, and kills its daemons if that takes more than ten seconds. */
  async stop(): Promise<void> {
    // After pacemakerd has exited, its children can no longer be identified.
    const daemons = this.#listSubdaemons();
    if (!this.hasExited) {
      this.resume();
      sendSignal(this.#pid, 'SIGTERM');
    }
    if (await pollUntil(() => this.hasExited, 10_000)) return;
    for (const pid of [this.#pid, ...daemons]) sendSignal(pid, 'SIGKILL');
    await pollUntil(() => this.hasExited, 5_000);
  }

  get #pid(): number {
    return this.#process.pid as number;
  }

  get hasExited(): boolean {
    return this.#process.exitCode !== null || this.#process.signalCode !== null;
  }

  #listSubdaemons(): number[] {
    return readProcFile(`/proc/${this.#pid}/task/${this.#pid}/children`)
      .split(' ')
      .filter(Boolean)
      .map(Number);
  }
}
