import type { Node } from '../../../model/node.ts';
import { compareConfigHashes } from '../../../model/peers.ts';
import { wrapCommandInSsh } from '../../../util/shell.ts';
import type { CorosyncState } from '../../state.ts';

/** The default path of Corosync's configuration file. */
export const COROSYNC_CONF_PATH = '/etc/corosync/corosync.conf';

/** Returns a command that compares the local corosync.conf with that of another node. */
export const formatConfigDiffCommand = ({ name }: Node): string =>
  `diff ${COROSYNC_CONF_PATH} <(${wrapCommandInSsh(name, `cat ${COROSYNC_CONF_PATH}`)})`;

/**
 * Returns the comparison for two nodes that run with different settings. It skips the first one if
 * the local node has the same settings.
 */
export function formatDiffBetweenGroups(
  first: Node,
  second: Node,
  { peerReports, localId = 0 }: Pick<CorosyncState, 'peerReports' | 'localId'>,
): string {
  const isInLocalGroup =
    compareConfigHashes(peerReports[localId], peerReports[first.id]) > 0;
  return formatConfigDiffCommand(isInLocalGroup ? second : first);
}

/**
 * Part of the comment of a command that starts Corosync. These units stop with it, but do not
 * start with it. dlm and Pacemaker can fence the other nodes if this one has not rejoined.
 */
export const SEE_START_RUNBOOK =
  'This does not start Pacemaker, dlm or corosync-qdevice: see the runbook "Start Corosync"';
