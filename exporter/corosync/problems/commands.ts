import type { Node } from '../../model/node.ts';
import { wrapCommandInSsh } from '../../util/shell.ts';

/** The default path of Corosync's configuration file. */
export const COROSYNC_CONF_PATH = '/etc/corosync/corosync.conf';

/** Returns a command that compares the local corosync.conf with that of another node. */
export const formatConfigDiffCommand = ({ name }: Node): string =>
  `diff ${COROSYNC_CONF_PATH} <(${wrapCommandInSsh(name, `cat ${COROSYNC_CONF_PATH}`)})`;

/**
 * Part of the comment of a command that starts Corosync. These units stop with it, but do not
 * start with it. dlm and Pacemaker can fence the other nodes if this one has not rejoined.
 */
export const SEE_START_RUNBOOK =
  'This does not start Pacemaker, dlm or corosync-qdevice: see the runbook "Start Corosync"';
