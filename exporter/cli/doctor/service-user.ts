import { spawnSync } from 'node:child_process';
import { ConfigError } from '../../config/config-error.ts';
import { escapeControlCharacters, printAndExit } from '../terminal.ts';
import { type DoctorTestResult, EXPORTER_SERVICE_NAME } from './findings.ts';

/**
 * Returns the `doctor` result that says which user the tests run as. Undefined for root if the
 * service user exists: Corosync always grants access to root, so its results would mean little.
 */
export function checkUser(): DoctorTestResult | undefined {
  const [uid, gid] = [process.getuid?.(), process.getgid?.()];
  const serviceGroup = spawnSync('id', ['-g', EXPORTER_SERVICE_NAME], {
    encoding: 'utf8',
  });
  const hasServiceUser = serviceGroup.status === 0;
  if (uid !== 0) {
    // The suggested commands would grant access to the wrong group.
    if (hasServiceUser && Number(serviceGroup.stdout) !== gid)
      throw new ConfigError(
        'run doctor as root, so that it can test as the service user',
      );
    return { level: 'ok', text: `Testing as user ${uid}, group ${gid}` };
  }
  if (hasServiceUser) return undefined;
  return {
    level: 'note',
    text: `The user ${EXPORTER_SERVICE_NAME} does not exist. Testing as root, which always has access to Corosync`,
  };
}

/**
 * Runs this command again as the service user, and exits with its output and status. That user
 * can inspect its own processes, so they get neither root's terminal nor its other variables.
 */
export function repeatAsServiceUser(): void {
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const { PATH, STATE_DIRECTORY, UV_THREADPOOL_SIZE } = process.env;
  const { error, status, stdout, stderr } = spawnSync(
    'setsid',
    ['runuser', '-u', EXPORTER_SERVICE_NAME, '--', ...command],
    { encoding: 'utf8', env: { PATH, STATE_DIRECTORY, UV_THREADPOOL_SIZE } },
  );
  if (error) throw error;
  process.stderr.write(escapeLines(stderr), () =>
    printAndExit(escapeLines(stdout), status ?? 1),
  );
}

const escapeLines = (text: string): string =>
  text.split('\n').map(escapeControlCharacters).join('\n');
