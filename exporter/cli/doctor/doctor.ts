import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ExporterConfig } from '../../config/config.ts';
import type { ListenAddress } from '../../config/settings.ts';
import { sendControlRequest } from '../control-socket.ts';
import {
  type ControlSocketFailure,
  explainControlSocketFailure,
} from '../control-socket-failure.ts';
import { createOneShotMonitor } from '../create-monitor.ts';
import { findControlSocketDirectory } from '../running-exporter.ts';
import { escapeControlCharacters, printAndExit } from '../terminal.ts';
import { checkAccessFile } from './access-file.ts';
import { checkServiceBootId } from './boot-id.ts';
import { checkRunningCollectors } from './collectors.ts';
import { explainUnknownConfigFile } from './config-file.ts';
import {
  type DoctorTestResult,
  diagnoseCluster,
  EXPORTER_SERVICE_NAME,
} from './findings.ts';
import { checkHistory } from './history.ts';
import { readClusterAfterStart } from './read-after-start.ts';
import { checkUser, repeatAsServiceUser } from './service-user.ts';
import { checkSettingsFile } from './settings-file.ts';
import { checkWebServer } from './web-server.ts';

const UNIT_DIRECTORIES = [
  '/etc/systemd/system',
  '/run/systemd/system',
  '/usr/local/lib/systemd/system',
  '/usr/lib/systemd/system',
  '/lib/systemd/system',
];
/**
 * How long `doctor` waits for the exporter's systemd service to respond. Operators run
 * `doctor` right after the installation, while the service is starting.
 */
const SERVICE_START_TIMEOUT_MS = 5_000;
const RETRY_INTERVAL_MS = 250;
const DEMO_NOTE: DoctorTestResult = {
  level: 'note',
  text: 'Testing a healthy simulated cluster, not this machine',
};

/**
 * Runs the `doctor` command, which tests what the exporter needs on this node and prints
 * the next step for each finding. It exits with status 1 if a test fails.
 */
export async function runDoctor(
  config: ExporterConfig,
  demo: boolean,
  configFile: string | undefined,
): Promise<void> {
  const user = demo ? DEMO_NOTE : checkUser();
  if (user === undefined) return repeatAsServiceUser();
  const directory = await findControlSocketDirectory(config, demo);
  const state = await readClusterAfterStart(() => createOneShotMonitor(config, demo));
  const service = directory
    ? await checkService(config, directory, !demo && isServiceInstalled())
    : undefined;
  const gid = process.getgid?.();
  const findings = [
    user,
    ...diagnoseCluster(state),
    // As root, the exporter's group is unknown.
    ...(!demo && gid ? checkAccessFile(gid) : []),
    ...(state.isConfigFileUnknown ? [await explainUnknownConfigFile()] : []),
    ...(service ? [service] : []),
    ...(directory && service?.level === 'ok'
      ? await checkRunningCollectors(directory)
      : []),
    ...(directory
      ? await checkSettingsFile(configFile, directory, demo ? 0 : findServicePid())
      : []),
    ...(directory && !config['metrics-only'] ? await checkHistory(directory) : []),
    // Only the reboot lock and the history depend on the boot ID.
    ...(demo || config['metrics-only'] ? [] : checkServiceBootId(findServicePid())),
    ...(await checkWebConfig(config, directory)),
  ];
  const hasFailed = findings.some(({ level }) => level === 'FAIL');
  const conclusion = hasFailed
    ? 'Fix the lines marked FAIL, then run corosync-exporter doctor again.'
    : `The exporter can work on ${demo ? 'the simulated' : 'this'} node.`;
  const lines = [...findings.flatMap(formatFinding), '', conclusion];
  printAndExit(`${lines.map(escapeControlCharacters).join('\n')}\n`, hasFailed ? 1 : 0);
}

const formatFinding = ({
  level,
  text,
  details = [],
}: DoctorTestResult): readonly string[] => [
  `${level.padEnd(4)}  ${text}`,
  ...details.map((line) => `        ${line}`),
];

const isServiceInstalled = (): boolean =>
  UNIT_DIRECTORIES.some((directory) =>
    existsSync(join(directory, `${EXPORTER_SERVICE_NAME}.service`)),
  );

/** Returns the process ID of the exporter's service, or 0 if it is unknown. */
function findServicePid(): number {
  const { stdout } = spawnSync(
    'systemctl',
    ['show', '--property=MainPID', '--value', EXPORTER_SERVICE_NAME],
    { encoding: 'utf8', timeout: 5_000 },
  );
  return Number(stdout);
}

/** Tests whether the exporter responds. That is required only if its unit is installed. */
async function checkService(
  config: ExporterConfig,
  stateDirectory: string,
  isInstalled: boolean,
): Promise<DoctorTestResult> {
  const deadline = performance.now() + (isInstalled ? SERVICE_START_TIMEOUT_MS : 0);
  const address = config['web.listen-address'];
  for (;;) {
    try {
      if (config['metrics-only']) return await checkPort(address);
      await sendControlRequest(stateDirectory, 'check', undefined, {
        timeoutMs: SERVICE_START_TIMEOUT_MS,
      });
      return {
        level: 'ok',
        text: `The ${EXPORTER_SERVICE_NAME} service is responding`,
      };
    } catch (error) {
      if (performance.now() >= deadline) {
        const { cause, command } = config['metrics-only']
          ? explainPortFailure(address, error)
          : explainControlSocketFailure(stateDirectory, error);
        return {
          level: isInstalled ? 'FAIL' : 'note',
          text: `Cannot reach the ${EXPORTER_SERVICE_NAME} service`,
          details: [
            `Cause: ${cause}.`,
            ...(isInstalled ? [`Next step: ${command}`] : []),
          ],
        };
      }
    }
    await sleep(RETRY_INTERVAL_MS);
  }
}

/**
 * Tests the port of an exporter with `metrics-only`, which has no control socket. It sends no
 * request, because that can need a password or a client certificate. Throws on failure.
 */
async function checkPort({
  host = 'localhost',
  port,
}: ListenAddress): Promise<DoctorTestResult> {
  const socket = connect({ host, port });
  try {
    await once(socket, 'connect', {
      signal: AbortSignal.timeout(SERVICE_START_TIMEOUT_MS),
    });
    return {
      level: 'ok',
      text: `metrics-only is set, and port ${port} accepts connections`,
    };
  } finally {
    socket.destroy();
  }
}

const explainPortFailure = (
  { port }: ListenAddress,
  error: unknown,
): ControlSocketFailure => ({
  cause: `port ${port} accepts no connections (${(error as NodeJS.ErrnoException).code})`,
  command: `systemctl status ${EXPORTER_SERVICE_NAME}`,
});

async function checkWebConfig(
  config: ExporterConfig,
  directory: string | undefined,
): Promise<readonly DoctorTestResult[]> {
  const running = directory
    ? await sendControlRequest(directory, 'web-config', undefined, {
        timeoutMs: SERVICE_START_TIMEOUT_MS,
      }).catch(() => undefined)
    : undefined;
  // Relative paths must resolve as in the service, whose working directory is /.
  process.chdir('/');
  return checkWebServer(config['web.config.file'], running);
}
