import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { log } from '../../util/log.ts';
import { getControlSocketPath } from '../control-socket.ts';

/** The state directory that is used if the environment variable STATE_DIRECTORY is not set. */
export const DEFAULT_STATE_DIRECTORY = '/var/lib/corosync-exporter';

/** Returns the directory with the event history, the alert timers and the control socket. */
export const getStateDirectory = (): string =>
  process.env.STATE_DIRECTORY || DEFAULT_STATE_DIRECTORY;

/**
 * Returns the state directory that the exporter may write to: STATE_DIRECTORY if it is set.
 * If it is not, as after a start by hand, returns `defaultDirectory` if that exists, belongs
 * to this user and is not used by another exporter. Otherwise logs the reason, and returns
 * undefined.
 */
export async function findUsableStateDirectory(
  defaultDirectory = DEFAULT_STATE_DIRECTORY,
): Promise<string | undefined> {
  if (process.env.STATE_DIRECTORY) return process.env.STATE_DIRECTORY;
  const reason = await explainWhyUnusable(defaultDirectory);
  if (reason === undefined) return defaultDirectory;
  log.warn(
    'No state directory, so status, history, check and may-reboot cannot reach this exporter, and a restart loses the event history. Set STATE_DIRECTORY',
    { directory: defaultDirectory, reason },
  );
  return undefined;
}

async function explainWhyUnusable(directory: string): Promise<string | undefined> {
  const stats = await stat(directory).catch(() => undefined);
  if (!stats?.isDirectory()) return 'it does not exist';
  // Files that root creates there would be unwritable for the service afterwards.
  if (stats.uid !== process.getuid?.()) return 'it belongs to another user';
  return (await isControlSocketListening(directory))
    ? 'another exporter is using it'
    : undefined;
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
