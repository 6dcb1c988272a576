import { EXPORTER_PATH } from './exporter.ts';
import type { Lab } from './lab.ts';

/**
 * Runs `may-reboot` on a node whose exporter has a state directory. Returns the exit status,
 * a space and the output.
 */
export async function runMayRebootOnNode(
  lab: Lab,
  nodeid: number,
  ...args: readonly string[]
): Promise<string> {
  const variable = `STATE_DIRECTORY=${lab.node(nodeid).stateDir}`;
  const command = [variable, EXPORTER_PATH, 'may-reboot', ...args];
  const { code, stdout } = await lab.exec(nodeid, 'env', command);
  return `${code} ${stdout.trim()}`;
}
