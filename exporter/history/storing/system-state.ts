import { execFile } from 'node:child_process';

const SYSTEMCTL_TIMEOUT_MS = 500;
const RUNNING_STATES: ReadonlySet<string> = new Set([
  'running',
  'degraded',
  'starting',
]);

/**
 * Asks systemd whether the machine keeps running, as opposed to shutting down. No reply
 * counts as shutting down, because D-Bus can stop before the exporter does.
 */
export function isSystemRunningPerSystemd(): Promise<boolean> {
  return new Promise((resolve) => {
    execFile(
      'systemctl',
      ['is-system-running'],
      { timeout: SYSTEMCTL_TIMEOUT_MS },
      (_error, stdout) => resolve(RUNNING_STATES.has(stdout.trim())),
    );
  });
}
