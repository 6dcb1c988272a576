import { sh } from '../util/shell.ts';
import { HOUR_SECONDS } from '../util/time.ts';
import { type Absence, explainAbsence } from './absence.ts';
import { wrapCommandInSshIfRemote } from './node.ts';

/** The scheduler logs why it fences a node, but only on the node that is the DC at that time. */
const SHOW_FENCING_DECISIONS = "journalctl -u pacemaker --grep='will be fenced'";

/** Says when something happened, like "at 03:12 UTC". After a day, the date comes first. */
export function describeMoment(time: number, now: number): string {
  const iso = new Date(time).toISOString();
  const date = now - time >= 24 * HOUR_SECONDS * 1000 ? `on ${iso.slice(0, 10)} ` : '';
  return `${date}at ${iso.slice(11, 16)} UTC`;
}

/** Returns the explanation of an absence as the cause of a problem. */
export function describeAbsence(absence: Absence, now: number): string {
  const { describe, detail, namesOnlyFencing } = explainAbsence(absence);
  const { name } = absence.node;
  const moment = describeMoment(absence.time, now);
  const text = namesOnlyFencing
    ? describe(`${name}, which left ${moment},`)
    : `${moment}, ${describe(name)}`;
  return detail ? `${text} (${detail})` : text;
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
  const { node, kind, until, journalBootId, failedStop, failedResource } = absence;
  // Only a node that is back can show whether it has rebooted.
  const isBack =
    isMember || until !== undefined || kind === 'crashed' || kind === 'isolated';
  const { reason, isPlanned } = explainAbsence(absence);
  const runOnNode = (command: string) =>
    wrapCommandInSshIfRemote(node, localId, command);
  if (isPlanned) return runOnNode('systemctl status corosync');
  // After a reboot, the end of the earlier boot shows the failed operation.
  const hasOperationFailed =
    reason === 'fencedAfterFailedStop' || reason === 'fencedAfterFailure';
  if (hasOperationFailed && kind !== 'crashed') {
    const command = sh`journalctl -u pacemaker --since=-1h --grep=${failedStop ?? failedResource}`;
    return isBack ? runOnNode(command) : command;
  }
  if (reason === 'lostContact')
    return 'journalctl -u corosync --since=-1h   # compare it with the other side';
  const showFencing = sh`stonith_admin --history ${node.name} --verbose`;
  const hint = isBack ? '' : `. If ${node.name} stays away, look at its console`;
  if (reason === 'fencedOnRequest')
    return `${showFencing}   # shows the program that asked${hint}`;
  if (reason === 'fenced' || reason === 'leftAndFenced' || reason === 'terminated')
    return `${showFencing}; ${SHOW_FENCING_DECISIONS}   # repeat the second command on each node${hint}`;
  if (!isBack && node.id !== localId)
    return `${sh`ping -c 3 ${node.name}`}   # if it does not answer, look at its console`;
  if (kind !== 'crashed') return runOnNode('journalctl -u corosync --since=-1h');
  return journalBootId === undefined
    ? `${runOnNode('journalctl --list-boots')}   # find the boot that ended then`
    : `${runOnNode(sh`journalctl --boot=${journalBootId} --lines=100`)}   # the end of that boot`;
}
