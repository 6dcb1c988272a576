import { readFileSync, readlinkSync, statSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { basename, isAbsolute, join } from 'node:path';
import { COROSYNC_CONF_PATH } from '../checks/commands.ts';

const UNIT = 'corosync.service';
/** The files that set COROSYNC_OPTIONS on Debian, and on RHEL and SUSE. */
const ENVIRONMENT_FILES = ['etc/default/corosync', 'etc/sysconfig/corosync'];

/** Finds the path of the corosync.conf that the local Corosync was started with. */
export class ConfigPathFinder {
  readonly #root: string;
  readonly #verifiesProgram: boolean;
  /**
   * The process ID of Corosync from the last search. While it is still valid, /proc need not
   * be scanned again.
   */
  #pid: string | undefined;

  /**
   * Creates a finder that looks for proc, etc and run in the directory `root`. Any user can name
   * a process "corosync", so only one of root counts. A caller that gives the file to a program
   * as root also sets `verifiesProgram`.
   */
  constructor(root = '/', { verifiesProgram = false } = {}) {
    this.#root = root;
    this.#verifiesProgram = verifiesProgram;
  }

  /**
   * Resolves to the path of the corosync.conf that the local Corosync was started with, or to
   * undefined if the path is unknown.
   */
  async find(): Promise<string | undefined> {
    const args =
      (await this.#readProcessArguments()) ?? (await this.#readUnitArguments());
    if (args === undefined) return undefined;
    const path = findConfigOption(args) ?? COROSYNC_CONF_PATH;
    // Only root can see the working directory of Corosync.
    return isAbsolute(path) ? path : undefined;
  }

  async #readProcessArguments(): Promise<readonly string[] | undefined> {
    if (this.#pid === undefined || !this.#isLocalCorosync(this.#pid)) {
      const names = await this.#list('proc');
      this.#pid = names?.find(
        (name) => Number(name) > 0 && this.#isLocalCorosync(name),
      );
    }
    if (this.#pid === undefined) return undefined;
    return (await this.#read(`proc/${this.#pid}/cmdline`)).split('\0');
  }

  /**
   * Whether a process is a Corosync in the exporter's network namespace. A container can run
   * its own Corosync in another namespace. The reads are synchronous, because these /proc
   * files cannot hang, and that is much faster for thousands of processes.
   */
  #isLocalCorosync(pid: string): boolean {
    const proc = join(this.#root, 'proc');
    // Only root can read the link ns/net, but each namespace has its own inodes in net/.
    const readInode = (name: string) => statSync(`${proc}/${name}/net/unix`).ino;
    try {
      const name = readFileSync(`${proc}/${pid}/comm`, 'utf8');
      return (
        name === 'corosync\n' &&
        readInode(pid) === readInode('self') &&
        runsAsRoot(`${proc}/${pid}`) &&
        !isTestOfFiles(`${proc}/${pid}`) &&
        (!this.#verifiesProgram || isProgramCorosync(`${proc}/${pid}`))
      );
    } catch {
      // The process has exited.
      return false;
    }
  }

  /**
   * Reads Corosync's command-line arguments from its systemd unit and environment files. This
   * is the fallback for /proc, where the exporter's own unit hides the processes of other
   * users. Undefined if systemd has not started Corosync.
   */
  async #readUnitArguments(): Promise<readonly string[] | undefined> {
    const activeUnits = await this.#list('run/systemd/units');
    if (activeUnits && !activeUnits.includes(`invocation:${UNIT}`)) return undefined;
    const unitFile = `etc/systemd/system/${UNIT}`;
    const dropIns = ((await this.#list(`${unitFile}.d`)) ?? [])
      .filter((name) => name.endsWith('.conf'))
      .sort()
      .map((name) => `${unitFile}.d/${name}`);
    const paths = [unitFile, ...dropIns, ...ENVIRONMENT_FILES];
    const texts = await Promise.all(paths.map((path) => this.#read(path)));
    return parseUnitArguments(texts.join('\n'));
  }

  #read(path: string): Promise<string> {
    return readFile(join(this.#root, path), 'utf8').catch(() => '');
  }

  #list(path: string): Promise<string[] | undefined> {
    return readdir(join(this.#root, path)).catch(() => undefined);
  }
}

const runsAsRoot = (directory: string): boolean =>
  /^Uid:\t0\t0\t/m.test(readFileSync(`${directory}/status`, 'utf8'));

/** Whether a process is `corosync -t`, which `may-reboot` runs on a temporary copy of the file. */
const isTestOfFiles = (directory: string): boolean =>
  readFileSync(`${directory}/cmdline`, 'utf8').split('\0').includes('-t');

/**
 * The user IDs are not enough: a setuid program takes its name from the link that started it.
 * Only root can read `exe`, which ends in " (deleted)" after an upgrade.
 */
const isProgramCorosync = (directory: string): boolean =>
  /\/corosync( \(deleted\))?$/.test(readlinkSync(`${directory}/exe`));

/**
 * Returns the command line in the text of Corosync's unit and environment files: the words of
 * the last ExecStart=, with $COROSYNC_OPTIONS replaced by its last value.
 */
function parseUnitArguments(text: string): readonly string[] {
  let command = '$COROSYNC_OPTIONS';
  let options = '';
  for (const line of text.replaceAll('\\\n', ' ').split('\n')) {
    const setting = line.replace(/["']/g, '').trim();
    command = /^ExecStart *=(.*)/.exec(setting)?.[1] ?? command;
    options =
      /^(?:Environment *=.*)?COROSYNC_OPTIONS=(.*)/.exec(setting)?.[1] ?? options;
  }
  return command.replace(/\$\{?COROSYNC_OPTIONS\}?/, () => options).split(/\s+/);
}

/** Returns the value of the last `-c`, which can also be written `-fc FILE` or `-cFILE`. */
function findConfigOption(args: readonly string[]): string | undefined {
  let path: string | undefined;
  // A wrapper before the command, such as a shell, can have a `-c` of its own.
  const start = args.findIndex((arg) => basename(arg) === 'corosync');
  for (const [index, arg] of args.entries()) {
    if (index < start) continue;
    const match = /^-f*c(.*)/.exec(arg);
    if (match) path = match[1] || args[index + 1];
  }
  return path;
}
