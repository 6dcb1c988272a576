import { readFile, stat } from 'node:fs/promises';
import {
  type ConfigFile,
  type CorosyncFileAccess,
  UNKNOWN_FILE,
} from '../../../corosync/client.ts';
import { isSettingKey } from '../../../corosync/setting-keys.ts';
import { readChangeTime } from './changed-files.ts';
import { parseCorosyncConf } from './config-parser.ts';
import { ConfigPathFinder } from './config-path.ts';

/** The size of the largest corosync.conf that is read. 32 nodes with 8 links need 12 kB. */
export const MAX_CONFIG_FILE_BYTES: number = 1024 * 1024;

/** Each key in the file costs a request to Corosync. */
const MAX_SETTING_KEYS = 1000;

/** Creates the functions that read the corosync.conf of the local Corosync. */
export function createConfigFileReaders(): Pick<
  CorosyncFileAccess,
  'readConfigFile' | 'readConfigFileKeys'
> {
  const finder = new ConfigPathFinder();
  return {
    async readConfigFile() {
      const path = await finder.find();
      if (path === undefined) return UNKNOWN_FILE;
      // Corosync has started with this file, but a container may not see it.
      return (await readConfigFile(path)) ?? UNKNOWN_FILE;
    },
    async readConfigFileKeys(isCorosync2) {
      const path = await finder.find();
      if (path === undefined) return undefined;
      const keys = listSettingKeys(await readConfigFile(path), isCorosync2);
      // The time is read last, to cover an edit in between.
      return keys && { keys, changedAt: await readChangeTime(path) };
    },
  };
}

/** Lists the keys of `totem` and `quorum` in a file, unless it is invalid or has too many. */
export function listSettingKeys(
  file: ConfigFile,
  isCorosync2: boolean,
): readonly string[] | undefined {
  const settings = typeof file === 'string' && parseCorosyncConf(file, isCorosync2);
  if (!settings) return undefined;
  const keys = [...settings.keys()].filter(isSettingKey);
  return keys.length <= MAX_SETTING_KEYS ? keys : undefined;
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
