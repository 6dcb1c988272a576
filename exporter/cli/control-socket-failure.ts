import { join } from 'node:path';

/** Returns the path of the control socket, through which commands reach the exporter. */
export const getControlSocketPath = (stateDirectory: string): string =>
  join(stateDirectory, 'socket');

/** The exporter has closed the connection without a reply, as it does for an unknown request. */
export class EmptyReplyError extends Error {}

/** Why a command could not reach the running exporter, and what to do about it. */
export interface ControlSocketFailure {
  /** Why the running exporter could not be reached, as a clause without a final period. */
  readonly cause: string;
  readonly command: string;
}

/** Why there is no control socket, if the setting `metrics-only` is on. */
export const METRICS_ONLY_FAILURE: ControlSocketFailure = {
  cause:
    'metrics-only is set, so the exporter on this node has no control socket, event history or reboot lock',
  command:
    'less /etc/corosync-exporter/exporter.yml   # if you need them, remove metrics-only and restart the exporter',
};

/** Explains an error of `sendControlRequest()` to the operator. */
export function explainControlSocketFailure(
  stateDirectory: string,
  error: unknown,
  isMetricsOnly = false,
): ControlSocketFailure {
  const path = getControlSocketPath(stateDirectory);
  if (error instanceof EmptyReplyError)
    return {
      cause:
        'the running exporter gave no reply. It may be older than this command, and need a restart',
      command: 'systemctl status corosync-exporter',
    };
  const { code } = error as NodeJS.ErrnoException;
  if (code === 'EACCES')
    return {
      cause: `this user may not access ${path}`,
      command: 'sudo -i   # then run the command again as root',
    };
  if (isMetricsOnly && (code === 'ENOENT' || code === 'ECONNREFUSED'))
    return METRICS_ONLY_FAILURE;
  const reasons =
    'corosync-exporter is either not running, or was started with --metrics-only or without this state directory (STATE_DIRECTORY)';
  const causes: Readonly<Record<string, string>> = {
    ENOENT: `${path} does not exist, so ${reasons}`,
    ECONNREFUSED: `no process listens on ${path}, so ${reasons}`,
  };
  return {
    cause: causes[code ?? ''] ?? `corosync-exporter is not responding on ${path}`,
    command: 'systemctl status corosync-exporter',
  };
}
