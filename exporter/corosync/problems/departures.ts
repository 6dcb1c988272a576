import { type Absence, explainAbsence } from '../../model/absence.ts';
import {
  type ClusterEvent,
  getAbsence,
  getDepartedNode,
  isNodeDeparture,
} from '../../model/event.ts';
import { wrapCommandInSshIfRemote } from '../../model/node.ts';
import { sh } from '../../util/shell.ts';

/** Returns the last absence of a node, even if it is over. `events` is ordered newest first. */
export function findLastAbsence(
  nodeId: number | undefined,
  events: readonly ClusterEvent[],
): Absence | undefined {
  for (const event of events)
    if (isNodeDeparture(event) && getDepartedNode(event).id === nodeId)
      return getAbsence(event);
  return undefined;
}

/** Returns the absence of a node that has not rejoined. */
export function findOpenAbsence(
  nodeId: number | undefined,
  events: readonly ClusterEvent[],
): Absence | undefined {
  const absence = findLastAbsence(nodeId, events);
  // Versions before 0.6.0 stored a return only as an event of its own.
  const hasRejoined = ({ time }: Absence) =>
    events.some(
      (event) =>
        event.kind === 'membership' &&
        event.time > time &&
        event.joined.some(({ id }) => id === nodeId),
    );
  return absence && absence.until === undefined && !hasRejoined(absence)
    ? absence
    : undefined;
}

/** Whether a node is away after a clean shutdown of its Corosync. */
export const wasShutDownCleanly = (
  nodeId: number,
  events: readonly ClusterEvent[],
): boolean => findOpenAbsence(nodeId, events)?.kind === 'shutDown';

/** Whether a node is away after leaving without a clean shutdown. */
export function hasLeftUnexpectedly(
  nodeId: number,
  events: readonly ClusterEvent[],
): boolean {
  const kind = findOpenAbsence(nodeId, events)?.kind;
  return kind !== undefined && kind !== 'shutDown' && kind !== 'left';
}

/** Returns the explanation of an absence as the cause of a problem. */
export function describeAbsence(absence: Absence): string {
  const { phrase, detail } = explainAbsence(absence);
  const time = new Date(absence.time).toISOString().slice(11, 16);
  return `at ${time} UTC, ${absence.node.name} ${phrase}${detail ? ` (${detail})` : ''}`;
}

/**
 * Returns a read-only command that shows more about an absence, for the node `localId`. A node
 * can be a member again before its history has arrived and has ended the absence.
 */
export function suggestCommandForAbsence(
  absence: Absence,
  localId: number | undefined,
  isMember = false,
): string {
  const { node, kind, until, journalBootId, failedStop } = absence;
  // Only a node that is back can show whether it has rebooted.
  const isBack =
    isMember || until !== undefined || kind === 'crashed' || kind === 'isolated';
  const { reason, isPlanned } = explainAbsence(absence);
  const runOnNode = (command: string) =>
    wrapCommandInSshIfRemote(node, localId, command);
  if (isPlanned) return runOnNode('systemctl status corosync');
  // After a reboot, the end of the earlier boot shows the failed stop.
  if (reason === 'fencedAfterFailedStop' && kind !== 'crashed') {
    const command = sh`journalctl -u pacemaker --since=-1h --grep=${failedStop}`;
    return isBack ? runOnNode(command) : command;
  }
  if (reason === 'fenced')
    return `${sh`stonith_admin --history ${node.name} --verbose`}   # shows who asked for it`;
  if (!isBack && node.id !== localId)
    return `${sh`ping -c 3 ${node.name}`}   # if it does not answer, look at its console`;
  if (kind !== 'crashed') return runOnNode('journalctl -u corosync --since=-1h');
  return journalBootId === undefined
    ? `${runOnNode('journalctl --list-boots')}   # find the boot that ended then`
    : `${runOnNode(sh`journalctl --boot=${journalBootId} --lines=100`)}   # the end of that boot`;
}
