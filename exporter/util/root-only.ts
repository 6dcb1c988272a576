import { lstat, readlink } from 'node:fs/promises';
import { dirname, isAbsolute, join } from 'node:path';

const WRITABLE_BY_OTHERS = 0o022;
const STICKY = 0o1000;
/** The limit of Linux. */
const MAX_SYMLINKS = 40;

/**
 * Says why a user other than root could change what an absolute path leads to, as a clause.
 * Resolves to undefined if no such user can. It follows the path as the kernel does, through
 * every directory and symbolic link, and rejects if one is missing. Tests set `trustedUid`.
 */
export async function explainForeignControl(
  path: string,
  trustedUid = 0,
): Promise<string | undefined> {
  const names = ['.', ...path.split('/')];
  let directory = '/';
  let symlinkCount = 0;
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    // `directory` contains no link, so `..` can be resolved as text.
    const current = join(directory, name);
    // Its files belong to root while a user runs a setuid program, and its links can lead elsewhere
    // than their text says.
    if (current === '/proc') return '/proc shows what the user of a process has chosen';
    const [entry, parent] = await Promise.all([
      lstat(current),
      lstat(dirname(current)),
    ]);
    if (entry.uid !== 0 && entry.uid !== trustedUid)
      return `${current} does not belong to root`;
    // In a directory such as /tmp, no user can replace a directory of root, but any user can
    // add a hard link to a file. An ACL that allows writing shows in the group's bits.
    const isProtected = parent.mode & STICKY && entry.isDirectory();
    if (parent.mode & WRITABLE_BY_OTHERS && !isProtected)
      return describeWritable(dirname(current));
    if (entry.isSymbolicLink()) {
      if (++symlinkCount > MAX_SYMLINKS) throw new Error('too many symbolic links');
      const target = await readlink(current);
      if (isAbsolute(target)) directory = '/';
      names.unshift(...target.split('/'));
    } else if (!entry.isDirectory() && entry.mode & WRITABLE_BY_OTHERS)
      return describeWritable(current);
    else directory = current;
  }
  return undefined;
}

const describeWritable = (path: string): string =>
  `${path} is writable by its group or by others`;
