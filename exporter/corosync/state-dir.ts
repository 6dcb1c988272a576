import { readFileSync } from 'node:fs';
import { stat, statfs } from 'node:fs/promises';
import { memoizeLast } from '../util/memoize.ts';

/** File system options that mean it is read-only, or has shut down after an error. */
const READ_ONLY_OPTIONS: ReadonlySet<string> = new Set([
  'ro',
  'emergency_ro',
  'shutdown',
]);

/**
 * Whether Corosync can write to a directory. Resolves to undefined if the exporter cannot
 * see the directory, as in a container.
 */
export async function isStateDirWritable(
  directory: string,
): Promise<boolean | undefined> {
  try {
    // An XFS that has shut down after an error fails stat(), but it still answers statfs()
    // and shows no mount option.
    await stat(directory);
    const { bfree } = await statfs(directory);
    // A synchronous read is safe here: unlike other file systems, /proc cannot hang.
    return (
      bfree > 0 &&
      !isReadOnlyCached(directory, readFileSync('/proc/self/mountinfo', 'utf8'))
    );
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EIO' ? false : undefined;
  }
}

/**
 * Whether the file system that holds a directory is read-only, or has shut down after an
 * error. `mountinfo` is the text of /proc/self/mountinfo, see proc(5).
 */
export function isOnReadOnlyFileSystem(directory: string, mountinfo: string): boolean {
  let nearestMountPoint = '';
  let options = '';
  for (const line of mountinfo.split('\n')) {
    const fields = line.split(' ');
    const mountPoint = `${fields[4]}/`.replace('//', '/');
    if (!`${directory}/`.startsWith(mountPoint)) continue;
    // Of two mounts at the same path, the later one hides the earlier one.
    if (mountPoint.length < nearestMountPoint.length) continue;
    nearestMountPoint = mountPoint;
    // The last field has the options of the file system. Those of the mount are of no use,
    // because every mount is read-only in the exporter's systemd unit.
    options = `${fields.at(-1)}`;
  }
  return options.split(',').some((option) => READ_ONLY_OPTIONS.has(option));
}

/**
 * `isOnReadOnlyFileSystem` with its last result cached, because a node with containers can
 * have hundreds of mounts to parse.
 */
const isReadOnlyCached = memoizeLast(isOnReadOnlyFileSystem);
