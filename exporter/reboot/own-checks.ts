import { readdir } from 'node:fs/promises';
import { OWN_CHECKS_DIRECTORY } from '../model/reboot-check.ts';

/** Lists the file names of the operator's reboot checks. Undefined if the directory is unreadable. */
export const listOwnChecks = (
  directory: string = OWN_CHECKS_DIRECTORY,
): Promise<readonly string[] | undefined> =>
  readdir(directory).catch(({ code }: NodeJS.ErrnoException) =>
    code === 'ENOENT' ? [] : undefined,
  );
