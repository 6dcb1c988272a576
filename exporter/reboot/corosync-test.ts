import { execFile } from 'node:child_process';
import { ConfigPathFinder } from '../collectors/config/config-path.ts';
import { COROSYNC_CONF_PATH } from '../corosync/problems/commands.ts';
import type { CorosyncTestResult } from '../model/reboot.ts';

/** The test resolves the names of all nodes, which can hang. */
const TIMEOUT_MS = 15_000;
const MAX_MESSAGE_LENGTH = 200;

/**
 * Asks Corosync whether it would start with its files, with `corosync -t`. That only reads
 * them. Resolves to undefined if the test cannot run: without root, which alone can read the
 * key, without the path of corosync.conf, or without the program, as in a container.
 */
export async function testCorosyncFiles(): Promise<CorosyncTestResult | undefined> {
  if (process.geteuid?.() !== 0) return undefined;
  const path = await new ConfigPathFinder().find();
  if (path === undefined) return undefined;
  // Corosync 2 has no option -c.
  const args = path === COROSYNC_CONF_PATH ? ['-t'] : ['-t', '-c', path];
  const options = {
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
    // cron's PATH lacks the sbin directories.
    env: { ...process.env, PATH: `${process.env.PATH}:/usr/sbin:/sbin` },
  } as const;
  return new Promise((resolve) => {
    execFile('corosync', args, options, (error, stdout, stderr) => {
      if (error === null) resolve({ outcome: 'accepted' });
      else if (error.code === 'ENOENT') resolve(undefined);
      else if (error.killed) resolve({ outcome: 'timeout' });
      else {
        const message = extractMessage(`${stdout}\n${stderr}`);
        resolve({
          outcome: 'rejected',
          message: message ?? `exit status ${error.code ?? error.signal}`,
        });
      }
    });
  });
}

/** Returns the last line that says more than that Corosync exits, without its log prefix. */
const extractMessage = (output: string): string | undefined =>
  output
    .split('\n')
    .filter((line) => line.trim() !== '' && !line.includes('Engine exiting'))
    .at(-1)
    ?.replace(/^.*?\[[A-Z]+ *\] /, '')
    .slice(0, MAX_MESSAGE_LENGTH)
    .replace(/[.\s]+$/, '');
