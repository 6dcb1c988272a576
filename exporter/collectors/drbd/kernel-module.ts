import { type Dirent, existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { hostname, release } from 'node:os';
import { join } from 'node:path';
import { withDeadline } from '../../util/deadline.ts';
import type { ComponentStatusReader } from '../collector.ts';
import type { CorosyncState } from '../state.ts';
import { shortenHostName } from './node-names.ts';
import type { DrbdStatusReader } from './reader.ts';
import type { CorosyncStateWithDrbd, MissingOrOldKernelModule } from './state.ts';

/**
 * How long the result of the search for a usable DRBD kernel module is cached. Loading or
 * unloading the module invalidates it earlier.
 */
const RESULT_TTL_MS = 60_000;
/** How long a scrape waits for that search, which hangs if the disk does. */
const SEARCH_TIMEOUT_MS = 500;

/** Where the operator and LINSTOR put resource files. drbd-utils itself installs none. */
const RESOURCE_DIRECTORIES: readonly string[] = ['etc/drbd.d', 'var/lib/linstor.d'];

/**
 * The file system paths in which `KernelModuleProbe` looks for DRBD's kernel module and
 * resource files.
 */
export interface KernelModuleProbeOptions {
  /** The path of /proc/drbd. */
  readonly procFile?: string;
  /** The directory that contains etc/, lib/ and var/. */
  readonly root?: string;
}

/** Returns a reader that adds the result of `probe` to the state that `reader` reports. */
export function withKernelModuleFault(
  reader: DrbdStatusReader,
  probe: KernelModuleProbe,
): ComponentStatusReader<CorosyncStateWithDrbd> {
  const report = (corosync: CorosyncState) => {
    const result = reader.report(corosync);
    return { ...result, state: { ...result.state, drbdModuleFault: probe.getFault() } };
  };
  return {
    name: reader.name,
    report: (corosync) =>
      probe.isSearchDue()
        ? probe.search().then(() => report(corosync))
        : report(corosync),
  };
}

/**
 * Detects that DRBD resources are configured for this host, but the running kernel has no
 * module that can run them. It needs no privileges, and reports a fault only if the module is
 * known to be missing or too old. A module that is installed but not loaded yet is not a
 * fault. Files are read one at a time, so a hanging disk blocks only one thread of the pool.
 */
export class KernelModuleProbe {
  readonly #procFile: string;
  readonly #root: string;
  #cached:
    | {
        fault: MissingOrOldKernelModule | undefined;
        isLoaded: boolean;
        expiresAtMs: number;
      }
    | undefined;

  constructor({ procFile = '/proc/drbd', root = '/' }: KernelModuleProbeOptions = {}) {
    this.#procFile = procFile;
    this.#root = root;
  }

  /**
   * Returns the details if the last search found DRBD resources for this host, but a kernel
   * module that is missing or too old for them.
   */
  getFault(): MissingOrOldKernelModule | undefined {
    return this.#cached?.isLoaded === this.#isLoaded() ? this.#cached.fault : undefined;
  }

  isSearchDue(): boolean {
    return (
      this.#cached?.isLoaded !== this.#isLoaded() ||
      performance.now() > this.#cached.expiresAtMs
    );
  }

  /** Updates the result of `getFault()`. After a timeout, the search continues in the background. */
  readonly search = withDeadline(SEARCH_TIMEOUT_MS, async () => {
    const isLoaded = this.#isLoaded();
    const fault = await (isLoaded ? this.#findOldModule() : this.#findMissingModule());
    this.#cached = { fault, isLoaded, expiresAtMs: performance.now() + RESULT_TTL_MS };
  });

  #isLoaded(): boolean {
    return existsSync(this.#procFile);
  }

  async #findMissingModule(): Promise<MissingOrOldKernelModule | undefined> {
    const files = await this.#listResourceFiles();
    if (files.length === 0) return undefined;
    const kernel = release();
    if ((await this.#hasModule(kernel)) !== false) return undefined;
    let unreadableFile: string | undefined;
    for (const file of files) {
      const config = await tryReadConfig(file);
      if (config === undefined) unreadableFile ??= file;
      else if (includesLocalHost(config))
        return { kind: 'missing', kernel, configFile: file };
    }
    // A resource file can hold a shared secret, so often only root may read it. It may also
    // be a copy that names only other hosts, so it needs a sign that this host uses DRBD.
    return unreadableFile && (await this.#anyKernelHasModule())
      ? { kind: 'missing', kernel, configFile: unreadableFile }
      : undefined;
  }

  async #anyKernelHasModule(): Promise<boolean> {
    for (const { name } of await tryListDirectory(join(this.#root, 'lib/modules')))
      if (await this.#hasModule(name)) return true;
    return false;
  }

  /** Whether a kernel has a DRBD module. Undefined without its index, as in a container. */
  async #hasModule(kernel: string): Promise<boolean | undefined> {
    const index = await tryReadFile(
      join(this.#root, 'lib/modules', kernel, 'modules.dep'),
    );
    return index ? index.includes('/drbd.ko') : undefined;
  }

  /**
   * Returns a fault if DRBD 8.4 is loaded, although a resource file for this host needs DRBD
   * 9. A kernel that lacks LINBIT's DRBD 9 module loads the 8.4 module of Linux instead.
   */
  async #findOldModule(): Promise<MissingOrOldKernelModule | undefined> {
    if (!(await tryReadFile(this.#procFile))?.startsWith('version: 8'))
      return undefined;
    for (const configFile of await this.#listResourceFiles()) {
      const config = (await tryReadConfig(configFile)) ?? '';
      if (requiresDrbd9(config) && includesLocalHost(config))
        return { kind: 'tooOld', kernel: release(), configFile };
    }
    return undefined;
  }

  async #listResourceFiles(): Promise<readonly string[]> {
    const files: string[] = [];
    for (const relativePath of RESOURCE_DIRECTORIES) {
      const directory = join(this.#root, relativePath);
      const paths = (await tryListDirectory(directory))
        .filter((entry) => entry.name.endsWith('.res') && !entry.isDirectory())
        .map(({ name }) => join(directory, name));
      files.push(...paths.sort());
    }
    return files;
  }
}

const tryListDirectory = (path: string): Promise<readonly Dirent[]> =>
  readdir(path, { withFileTypes: true }).catch(() => []);

/** Returns the content of a file: empty if it does not exist, undefined if unreadable. */
async function tryReadFile(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? '' : undefined;
  }
}

const tryReadConfig = async (path: string): Promise<string | undefined> =>
  (await tryReadFile(path))?.replace(/#.*|"/g, '');

/**
 * Whether a DRBD resource file has an `on HOST` section for the local host. Such files are
 * often copied to all nodes, including those without a replica.
 */
function includesLocalHost(config: string): boolean {
  const localHost = shortenHostName(hostname());
  const sections = config.matchAll(/(?<![^\s{};])on\s([^{};]+)\{/g);
  return Array.from(sections, ([, hosts = '']) => hosts.split(/\s+/))
    .flat()
    .some((host) => shortenHostName(host) === localHost);
}

/**
 * Whether a DRBD resource file uses `node-id` or `connection-mesh`, which need DRBD 9. The
 * drbdadm of DRBD 8.4 rejects these keywords.
 */
const requiresDrbd9 = (config: string): boolean =>
  /(?<![^\s{};])(node-id|connection-mesh)[\s{]/.test(config);
