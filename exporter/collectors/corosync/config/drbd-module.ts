import { readdir, readFile, stat } from 'node:fs/promises';
import { release } from 'node:os';

/** The files of `proxmox-boot-tool kernel pin`. The pin for the next boot takes precedence. */
const KERNEL_PIN_FILES = ['/etc/kernel/next-boot-pin', '/etc/kernel/proxmox-boot-pin'];

/** Whether the DRBD module is loaded now, but would be missing after a reboot. */
export async function isDrbdMissingAfterReboot(): Promise<boolean> {
  try {
    await stat('/sys/module/drbd');
    const pins = await Promise.all(
      KERNEL_PIN_FILES.map((path) => readFile(path, 'utf8').catch(() => '')),
    );
    const nextKernel = findNextKernel(await readdir('/lib/modules'), pins);
    if (nextKernel === release()) return false;
    const [running = '', next = ''] = await Promise.all(
      [release(), nextKernel].map((kernel) =>
        readFile(`/lib/modules/${kernel}/modules.dep`, 'utf8'),
      ),
    );
    return nextKernelLacksDrbdModule(running, next);
  } catch {
    return false;
  }
}

/**
 * Returns the kernel that the next boot starts: the first pinned one that is installed, or
 * else the newest. `pins` are the contents of the pin files.
 */
export const findNextKernel = (
  releases: readonly string[],
  pins: readonly string[],
): string | undefined =>
  pins.map((text) => text.trim()).find((pin) => releases.includes(pin)) ??
  findNewestKernel(releases);

/** Returns the newest of several kernel releases, such as `6.8.12-4-pve`. */
export function findNewestKernel(releases: readonly string[]): string | undefined {
  const { compare } = new Intl.Collator('en', { numeric: true });
  // The leading numbers decide first. RHEL inserts the number of an update before the
  // distribution tag, so 4.18.0-553.el8_10 is older than 4.18.0-553.16.1.el8_10.
  const getVersion = (name: string) => /^\d+(?:[.-]\d+)*/.exec(name)?.[0] ?? '';
  return [...releases]
    .sort((a, b) => compare(getVersion(a), getVersion(b)) || compare(a, b))
    .at(-1);
}

/**
 * Whether the next kernel has no DRBD module, or only the old one that is part of Linux,
 * although the running kernel has a separate one. Each argument is a modules.dep file.
 */
export function nextKernelLacksDrbdModule(
  runningModules: string,
  nextModules: string,
): boolean {
  const findPath = (modules: string) => /^[^:\n]*\bdrbd\.ko/m.exec(modules)?.[0];
  const isInTree = (path: string) => path.startsWith('kernel/');
  const [running, next] = [findPath(runningModules), findPath(nextModules)];
  if (running === undefined) return false;
  return next === undefined || (isInTree(next) && !isInTree(running));
}
