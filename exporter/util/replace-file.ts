import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Replaces a file's contents, so that a crash or a power failure leaves the old or the new ones. */
export async function replaceFile(path: string, text: string): Promise<void> {
  const temporaryPath = `${path}.new`;
  try {
    await writeAndSync(temporaryPath, 'w', text);
  } catch (error) {
    // A partial copy would keep the last free space, which Corosync needs too.
    await rm(temporaryPath, { force: true }).catch(() => {});
    throw error;
  }
  await rename(temporaryPath, path);
  // The rename is durable only after the directory has been synced.
  await writeAndSync(dirname(path), 'r');
}

/** Opens a file or directory with these flags, writes any text, and waits until it is on the disk. */
export async function writeAndSync(
  path: string,
  flags: string,
  text?: string,
): Promise<void> {
  const file = await open(path, flags, 0o640);
  try {
    if (text) await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
}
