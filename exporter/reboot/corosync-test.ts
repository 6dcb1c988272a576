import { execFile } from 'node:child_process';
import {
  mkdtempDisposable,
  readFile,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { COROSYNC_CONF_PATH } from '../collectors/corosync/checks/commands.ts';
import { parseCorosyncConf } from '../collectors/corosync/config/config-parser.ts';
import { ConfigPathFinder } from '../collectors/corosync/config/config-path.ts';
import {
  describeQuorumConflict,
  findQuorumConflict,
} from '../collectors/corosync/config/quorum-conflicts.ts';
import type { CorosyncTestResult } from '../model/reboot.ts';
import { explainForeignControl } from '../util/root-only.ts';
import { truncate } from '../util/text.ts';

/** The test resolves the names of all nodes, which can hang. */
const TIMEOUT_MS = 15_000;
const MAX_MESSAGE_LENGTH = 200;

/**
 * Asks Corosync whether it would start with its files, with `corosync -t`. That only reads
 * them. Resolves to undefined if the test cannot run: without root, which alone can read the
 * key, without the path of corosync.conf, or without the program, as in a container.
 */
export async function testCorosyncFiles(
  timeoutMs: number = TIMEOUT_MS,
): Promise<CorosyncTestResult | undefined> {
  if (process.geteuid?.() !== 0) return undefined;
  const path = await new ConfigPathFinder('/', { verifiesProgram: true }).find();
  if (path === undefined) return undefined;
  const refusal = path !== COROSYNC_CONF_PATH && (await refuseUntrustedFile(path));
  if (refusal) return (await runCorosync(['-v'], timeoutMs)) && refusal;
  // Latin-1 preserves every byte. Corosync itself reports a file that it cannot read.
  const text = await readFile(path, 'latin1').catch(() => '');
  const result =
    (text && (await testSilentCopy(path, text, timeoutMs).catch(() => undefined))) ||
    (await runTest(path, timeoutMs));
  if (result?.outcome !== 'accepted') return result;
  const conflict = findQuorumConflict(parseCorosyncConf(text, true) ?? new Map());
  return conflict
    ? { outcome: 'rejected', message: describeQuorumConflict(conflict) }
    : result;
}

/** A user's process can pose as Corosync between two reads of /proc, and so choose the path. */
async function refuseUntrustedFile(
  path: string,
): Promise<CorosyncTestResult | undefined> {
  try {
    const message = await explainForeignControl(path);
    if (message) return { outcome: 'untrusted', message };
    // Opening a device can have effects. It arms a watchdog, for example.
    if ((await stat(path)).isFile()) return undefined;
    return { outcome: 'untrusted', message: `${path} is not a regular file` };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return { outcome: 'rejected', message: `cannot read ${path}: ${code ?? message}` };
  }
}

/** Tests a copy of corosync.conf, so that no exit appears in the log of the running Corosync. */
async function testSilentCopy(
  path: string,
  text: string,
  timeoutMs: number,
): Promise<CorosyncTestResult | undefined> {
  await using temporary = await mkdtempDisposable(join(tmpdir(), 'corosync-exporter-'));
  const directory = temporary.path;
  const copy = join(directory, 'corosync.conf');
  await writeFile(copy, redirectLogToStderr(text), 'latin1');
  // Corosync looks for this directory beside the file. `join` would resolve `..` as text.
  await symlink(`${dirname(path)}/uidgid.d`, join(directory, 'uidgid.d'));
  const result = await runTest(copy, timeoutMs);
  return result?.outcome === 'rejected'
    ? {
        ...result,
        message: result.message.replaceAll(directory, () => dirname(path)),
      }
    : result;
}

/** Keeps the line numbers, invalid values and `logfile`, which Corosync must be able to open. */
function redirectLogToStderr(text: string): string {
  const edited = text
    .replace(/^([ \t]*to_(?:syslog|logfile|file)[ \t]*:[ \t]*)yes\b/gm, '$1no')
    .replace(/^([ \t]*to_stderr[ \t]*:[ \t]*)no\b/gm, '$1yes');
  const usesDefault = parseCorosyncConf(text, true)?.has('logging.to_syslog') === false;
  return usesDefault ? `${edited}\nlogging {\nto_syslog: no\n}\n` : edited;
}

const runTest = (
  path: string,
  timeoutMs: number,
): Promise<CorosyncTestResult | undefined> =>
  runCorosync(path === COROSYNC_CONF_PATH ? ['-t'] : ['-t', '-c', path], timeoutMs);

/** Resolves to undefined without the program, or if it lacks an option, as Corosync 2 lacks -c. */
function runCorosync(
  args: readonly string[],
  timeoutMs: number,
): Promise<CorosyncTestResult | undefined> {
  const options = {
    timeout: timeoutMs,
    killSignal: 'SIGKILL',
    // cron's PATH lacks the sbin directories.
    env: { ...process.env, PATH: `${process.env.PATH || '/usr/bin'}:/usr/sbin:/sbin` },
  } as const;
  return new Promise((resolve) => {
    execFile('corosync', args, options, (error, stdout, stderr) => {
      if (error === null) resolve({ outcome: 'accepted' });
      else if (error.code === 'ENOENT' || /^usage:/m.test(stderr)) resolve(undefined);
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
function extractMessage(output: string): string | undefined {
  const message = output
    .split('\n')
    .findLast((line) => line.trim() !== '' && !line.includes('Engine exiting'))
    ?.replace(/^.*?\[[A-Z]+ *\] /, '');
  return message && truncate(message, MAX_MESSAGE_LENGTH).replace(/[.\s]+$/, '');
}
