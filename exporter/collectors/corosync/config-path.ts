import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, isAbsolute, join } from 'node:path';
import { COROSYNC_CONF } from './problems/commands.ts';

const UNIT = 'corosync.service';
/** The files that set COROSYNC_OPTIONS on Debian, and on RHEL and SUSE. */
const ENVIRONMENT_FILES = ['etc/default/corosync', 'etc/sysconfig/corosync'];

/** Finds the path of the corosync.conf that the local Corosync was started with. */
export class ConfigPathFinder {
  readonly #root: string;
  /** Corosync's process at the last search, which saves the next scan of /proc. */
  #pid: string | undefined;

  /** `root` is the directory that contains proc, etc and run. */
  constructor(root = '/') {
    this.#root = root;
  }

  /** Resolves to undefined if the path is unknown. */
  async find(): Promise<string | undefined> {
    const args =
      (await this.#readProcessArguments()) ?? (await this.#readUnitArguments());
    if (args === undefined) return undefined;
    const path = findConfigOption(args) ?? COROSYNC_CONF;
    // Only root can see the working directory of Corosync.
    return isAbsolute(path) ? path : undefined;
  }

  async #readProcessArguments(): Promise<readonly string[] | undefined> {
    if (this.#pid === undefined || !(await this.#isLocalCorosync(this.#pid)))
      this.#pid = await this.#findProcess();
    if (this.#pid === undefined) return undefined;
    return (await this.#read(`proc/${this.#pid}/cmdline`)).split('\0');
  }

  async #findProcess(): Promise<string | undefined> {
    for (const name of (await this.#list('proc')) ?? [])
      if (Number(name) > 0 && (await this.#isLocalCorosync(name))) return name;
    return undefined;
  }

  /** A container can run a Corosync of its own, in another network namespace. */
  async #isLocalCorosync(pid: string): Promise<boolean> {
    if ((await this.#read(`proc/${pid}/comm`)) !== 'corosync\n') return false;
    // Only root can read the link ns/net, but each namespace has its own inodes in net/.
    const readInode = (name: string) =>
      stat(join(this.#root, 'proc', name, 'net/unix')).then(
        ({ ino }) => ino,
        () => Number.NaN,
      );
    return (await readInode(pid)) === (await readInode('self'));
  }

  /**
   * Reads the arguments that systemd passes, because the exporter's own unit hides the
   * processes of other users. Undefined if systemd has not started Corosync.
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

/** Returns the words of the last ExecStart=, with the last value of COROSYNC_OPTIONS. */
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
