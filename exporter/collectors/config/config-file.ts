import { readFile, stat } from 'node:fs/promises';
import { type ConfigFile, UNKNOWN_FILE } from '../../corosync/client.ts';
import { ConfigPathFinder } from './config-path.ts';

/** The size of the largest corosync.conf that is read. 32 nodes with 8 links need 12 kB. */
export const MAX_CONFIG_FILE_BYTES: number = 1024 * 1024;

/** Creates a function that reads the corosync.conf of the local Corosync. */
export function createConfigFileReader(): () => Promise<ConfigFile> {
  const finder = new ConfigPathFinder();
  return async () => {
    const path = await finder.find();
    return path === undefined ? UNKNOWN_FILE : readConfigFile(path);
  };
}

/** Reads a corosync.conf, if it is a regular file within the size limit. */
export async function readConfigFile(path: string): Promise<ConfigFile> {
  try {
    const file = await stat(path);
    if (!file.isFile() || file.size > MAX_CONFIG_FILE_BYTES) return UNKNOWN_FILE;
    return await readFile(path, 'utf8');
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
      ? undefined
      : UNKNOWN_FILE;
  }
}
