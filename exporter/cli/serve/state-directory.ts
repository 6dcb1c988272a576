import { once } from 'node:events';
import { open } from 'node:fs';
import { stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { promisify } from 'node:util';
import { lockExclusively } from '../../../src/libc.ts';
import { waitUntil } from '../../util/deadline.ts';
import { log } from '../../util/log.ts';
import { getControlSocketPath } from '../control-socket-failure.ts';

/** The state directory that is used if the environment variable STATE_DIRECTORY is not set. */
export const DEFAULT_STATE_DIRECTORY = '/var/lib/corosync-exporter';

const DISK_TIMEOUT_MS = 2_000;

/** Returns the directory with the event history, the alert timers and the control socket. */
export const getStateDirectory = (): string =>
  process.env.STATE_DIRECTORY || DEFAULT_STATE_DIRECTORY;

/**
 * Returns the state directory that the exporter may write to: STATE_DIRECTORY if it is set.
 * If it is not, as after a start by hand, returns `defaultDirectory` if that exists and belongs
 * to this user. Neither may be in use by another exporter. If the directory is unusable, logs
 * the reason and returns undefined.
 */
export async function findUsableStateDirectory(
  defaultDirectory = DEFAULT_STATE_DIRECTORY,
): Promise<string | undefined> {
  const configured = process.env.STATE_DIRECTORY;
  const directory = configured || defaultDirectory;
  let reason = configured ? undefined : await explainWhyNotOwned(directory);
  if (reason === undefined && (await isUsedByAnotherExporter(directory)))
    reason = 'another exporter is using it';
  if (reason === undefined) return directory;
  log.warn(
    'No state directory, so status, history, check and may-reboot cannot reach this exporter, and a restart loses the event history. Set STATE_DIRECTORY to a directory that only this exporter uses',
    { directory, reason },
  );
  return undefined;
}

async function explainWhyNotOwned(directory: string): Promise<string | undefined> {
  const stats = await stat(directory).catch(() => undefined);
  if (!stats?.isDirectory()) return 'it does not exist';
  // Files that root creates there would be unwritable for the service afterwards.
  if (stats.uid !== process.getuid?.()) return 'it belongs to another user';
  return undefined;
}

/** Locks the directory until this process ends, unless another exporter has it. */
async function isUsedByAnotherExporter(directory: string): Promise<boolean> {
  const inspect = async (): Promise<boolean> => {
    const fd = await promisify(open)(directory, 'r');
    if (lockExclusively(fd) === 'EAGAIN') return true;
    // During an upgrade, the previous exporter can still be running without a lock.
    const stats = await stat(getControlSocketPath(directory));
    return stats.isSocket() && isControlSocketListening(directory);
  };
  // If the disk hangs, the exporter keeps the directory, in order to save its history later.
  const isUsed = inspect().catch(() => false);
  return (await waitUntil(performance.now() + DISK_TIMEOUT_MS, isUsed)) === true;
}

/** Whether a process accepts connections on the control socket in a directory. */
export async function isControlSocketListening(directory: string): Promise<boolean> {
  const socket = connect(getControlSocketPath(directory));
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
