import type { RebootDecision } from '../health/reboot-blockers.ts';
import { explainControlFailure, sendControlRequest } from './control-socket.ts';
import { escapeControlCharacters } from './terminal.ts';

/**
 * Asks the running exporter to acquire the reboot lock for a node. Only that process is
 * connected to the other nodes, so the reboot is refused if it cannot be reached.
 */
export async function requestRebootLock(
  stateDirectory: string,
  node?: string,
): Promise<RebootDecision> {
  try {
    return await sendControlRequest(stateDirectory, 'may-reboot', node);
  } catch (error) {
    const { cause, command } = explainControlFailure(stateDirectory, error);
    const reason = `Cannot acquire the reboot lock: ${cause}. Next step: ${command}`;
    return { yes: false, reason };
  }
}

/**
 * Formats the output of `may-reboot`. A refusal is always one line. An approval can be
 * followed by one line per stop command, which the released playbooks run.
 */
export function formatRebootDecision({ yes, reason }: RebootDecision): string {
  const lines = yes ? reason.split('\n') : [reason];
  return `${lines.map(escapeControlCharacters).join('\n')}\n`;
}
