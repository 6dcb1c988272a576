import type { Node } from '../../../model/node.ts';
import { overSsh } from '../../../util/shell.ts';

/** The default path of Corosync's configuration file. */
export const COROSYNC_CONF = '/etc/corosync/corosync.conf';

/** Returns a command that compares the local corosync.conf with that of another node. */
export const formatConfigDiffCommand = ({ name }: Node): string =>
  `diff ${COROSYNC_CONF} <(${overSsh(name, `cat ${COROSYNC_CONF}`)})`;
