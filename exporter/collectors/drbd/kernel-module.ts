import { type Dirent, readdirSync, readFileSync } from 'node:fs';
import { hostname, release } from 'node:os';
import { join } from 'node:path';
import { shortenHostName } from './node-names.ts';
import type { MissingOrOldKernelModule } from './state.ts';

/**
 * How long the result of the search for a usable DRBD kernel module is cached. Loading or
 * unloading the module invalidates it earlier.
 */
const RESULT_TTL_MS = 60_000;

/** Where the operator and LINSTOR put resource files. drbd-utils itself installs none. */
const RESOURCE_DIRECTORIES: readonly string[] = ['etc/drbd.d', 'var/lib/linstor.d'];

/**
 * The file system paths in which `KernelModuleProbe` looks for DRBD's kernel module and
 * resource files.
 */
export interface KernelModuleProbeOptions {
  /** The path of /proc/drbd. */
  readonly procFile: string;
  /** The directory that contains etc/, lib/ and var/. */
  readonly root?: string;
}

/**
 * Detects that DRBD resources are configured for this host, but the running kernel has no
 * module that can run them. It needs no privileges, and reports a fault only if the module is
 * known to be missing or too old. A module that is installed but not loaded yet is not a
 * fault.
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

  constructor({ procFile, root = '/' }: KernelModuleProbeOptions) {
    this.#procFile = procFile;
    this.#root = root;
  }

  /**
   * Returns the details if DRBD resources are configured for this host, but the kernel module
   * is missing or too old for them. `isLoaded` says whether a DRBD module is loaded now.
   */
  findFault(isLoaded: boolean): MissingOrOldKernelModule | undefined {
    const nowMs = performance.now();
    if (this.#cached?.isLoaded !== isLoaded || nowMs > this.#cached.expiresAtMs) {
      const fault = isLoaded ? this.#findOldModule() : this.#findMissingModule();
      this.#cached = { fault, isLoaded, expiresAtMs: nowMs + RESULT_TTL_MS };
    }
    return this.#cached.fault;
  }

  #findMissingModule(): MissingOrOldKernelModule | undefined {
    const files = this.#listResourceFiles();
    if (files.length === 0) return undefined;
    const kernel = release();
    if (this.#hasModule(kernel) !== false) return undefined;
    const namesThisHost = files.map((file) => {
      const config = tryReadConfig(file);
      return config === undefined ? undefined : includesLocalHost(config);
    });
    const hasHadModule = (): boolean =>
      tryListDirectory(join(this.#root, 'lib/modules')).some(({ name }) =>
        this.#hasModule(name),
      );
    // A resource file can hold a shared secret, so often only root may read it. It may also
    // be a copy that names only other hosts, so it needs a sign that this host uses DRBD.
    const configFile =
      files[namesThisHost.indexOf(true)] ??
      (namesThisHost.includes(undefined) &&
        hasHadModule() &&
        files[namesThisHost.indexOf(undefined)]);
    return configFile ? { kind: 'missing', kernel, configFile } : undefined;
  }

  /** Whether a kernel has a DRBD module. Undefined without its index, as in a container. */
  #hasModule(kernel: string): boolean | undefined {
    const index = tryReadFile(join(this.#root, 'lib/modules', kernel, 'modules.dep'));
    return index ? index.includes('/drbd.ko') : undefined;
  }

  /**
   * Returns a fault if DRBD 8.4 is loaded, although a resource file for this host needs DRBD
   * 9. A kernel that lacks LINBIT's DRBD 9 module loads the 8.4 module of Linux instead.
   */
  #findOldModule(): MissingOrOldKernelModule | undefined {
    if (!tryReadFile(this.#procFile)?.startsWith('version: 8')) return undefined;
    const configFile = this.#listResourceFiles().find((file) => {
      const config = tryReadConfig(file) ?? '';
      return requiresDrbd9(config) && includesLocalHost(config);
    });
    return configFile ? { kind: 'tooOld', kernel: release(), configFile } : undefined;
  }

  #listResourceFiles(): readonly string[] {
    return RESOURCE_DIRECTORIES.flatMap((relativePath) => {
      const directory = join(this.#root, relativePath);
      return tryListDirectory(directory)
        .filter((entry) => entry.name.endsWith('.res') && !entry.isDirectory())
        .map(({ name }) => join(directory, name))
        .sort();
    });
  }
}

function tryListDirectory(path: string): readonly Dirent[] {
  try {
    return readdirSync(path, { withFileTypes: true });
  } catch {
    return [];
  }
}

/** Returns the content of a file: empty if it does not exist, undefined if unreadable. */
function tryReadFile(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT' ? '' : undefined;
  }
}

const tryReadConfig = (path: string): string | undefined =>
  tryReadFile(path)?.replace(/#.*|"/g, '');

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
