import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { run, step } from './steps.ts';
import {
  buildNodejsPackage,
  installSystem,
  type Suite,
  type Variant,
} from './systems.ts';

/** A Debian system in a directory, booted by systemd-nspawn as an unprivileged container. */
export class Machine {
  readonly root: string;
  readonly #cgroups: readonly string[];
  #nspawn: ChildProcess | undefined;
  #initPid = '';

  constructor(suite: Suite, variant: Variant, { keepsDebianNodejs = false } = {}) {
    const system = installSystem(suite, variant);
    this.root = mkdtempSync(join(tmpdir(), 'corosync-exporter-debian-'));
    this.#cgroups = ['', 'systemd/', 'unified/']
      .map((hierarchy) => `/sys/fs/cgroup/${hierarchy}`)
      .filter((directory) => existsSync(`${directory}cgroup.procs`))
      .map((directory) => directory + basename(this.root));
    run('cp', '--archive', `${system}/.`, this.root);
    this.copy(buildNodejsPackage(), '/root/nodejs.deb');
    if (!keepsDebianNodejs)
      run('chroot', this.root, 'dpkg', '--install', '/root/nodejs.deb');
  }

  /** Copies a file of the host into the machine. */
  copy(source: string, path: string): void {
    copyFileSync(source, join(this.root, path));
  }

  /** Writes a file in the machine. */
  write(path: string, content: string): void {
    writeFileSync(join(this.root, path), content);
  }

  /** Returns the response of the machine's exporter to a GET request. */
  get(path: string): string {
    return this.sh(`curl --silent --show-error --max-time 10 localhost:15405${path}`);
  }

  /** Boots the machine. `extraFlags` are passed to systemd-nspawn. */
  async boot(...extraFlags: string[]): Promise<void> {
    const flags = ['--register=no', '--keep-unit', '--private-network', '--boot'];
    const users = ['--private-users=pick', '--private-users-ownership=map'];
    // Each machine needs new cgroups, because those of an earlier one belong to other user IDs.
    const enter =
      'for group; do mkdir "$group" && echo $$ >"$group/cgroup.procs"; done';
    const nspawn = `exec systemd-nspawn -D ${this.root} ${[...flags, ...users, ...extraFlags].join(' ')}`;
    this.#nspawn = spawn('sh', ['-c', `${enter}; ${nspawn}`, 'sh', ...this.#cgroups], {
      stdio: 'ignore',
    });
    await step('the machine boots', () => {
      const { pid } = this.#nspawn as ChildProcess;
      this.#initPid = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
      return (
        this.sh('systemctl is-system-running || true').match(/running|degraded/) !==
        null
      );
    });
  }

  /** Runs a shell command in the booted machine, and returns its output. Throws if it fails. */
  sh(command: string): string {
    const environment = [
      'env',
      '-i',
      'PATH=/usr/sbin:/usr/bin:/sbin:/bin',
      'DEBIAN_FRONTEND=noninteractive',
    ];
    return this.#enter(
      '-m',
      '-u',
      '-i',
      '-n',
      '-p',
      '-C',
      '--',
      ...environment,
      'sh',
      '-c',
      command,
    );
  }

  /**
   * Disables user namespaces, as Debian's hardening-runtime and Red Hat's STIG profile do.
   * The limit applies only inside the machine.
   */
  forbidUserNamespaces(): void {
    this.#enter('--', 'sh', '-c', 'echo 0 > /proc/sys/user/max_user_namespaces');
  }

  /** Connects a running machine to a bridge in `hub`, which must be the first. It gets 10.0.0.NUMBER. */
  joinNetwork(hub: Machine, number: number): void {
    if (hub === this) this.sh('ip link add eth0 type bridge');
    else {
      const port = ['peer', 'name', `port${number}`, 'netns', hub.#initPid];
      run('ip', 'link', 'add', 'eth0', 'netns', this.#initPid, 'type', 'veth', ...port);
      hub.sh(`ip link set port${number} master eth0 up`);
    }
    this.sh(`ip address add 10.0.0.${number}/24 dev eth0; ip link set eth0 up`);
  }

  /** Ends all processes of the machine at once, as a power failure does. */
  kill(): Promise<void> {
    return this.shutDown(() => process.kill(Number(this.#initPid), 'SIGKILL'));
  }

  #enter(...args: string[]): string {
    return run('nsenter', '-t', this.#initPid, '-U', '-S', '0', '-G', '0', ...args);
  }

  async shutDown(stop = (): unknown => this.#nspawn?.kill('SIGTERM')): Promise<void> {
    if (this.#nspawn?.exitCode === null) {
      const exited = once(this.#nspawn, 'exit');
      stop();
      await exited;
      run('find', ...this.#cgroups, '-depth', '-type', 'd', '-delete');
    }
  }

  async destroy(): Promise<void> {
    await this.shutDown();
    // Much faster than rmSync for a whole system.
    run('rm', '--recursive', '--one-file-system', this.root);
  }
}
