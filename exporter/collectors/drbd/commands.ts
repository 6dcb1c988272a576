import { sh, wrapCommandInSsh } from '../../util/shell.ts';
import { UNIDENTIFIED_PEER_DISPLAY_NAME } from './node-names.ts';
import type { DrbdResource } from './state.ts';

/** Returns the read-only command that shows the roles and disk states of a resource. */
export const formatDrbdadmStatusCommand = ({ name }: DrbdResource): string =>
  sh`drbdadm status ${name}`;

/**
 * Returns a shell line that the operator can paste on `localNode` to run `command` on `node`,
 * over SSH if the two differ. `comment` is appended as a shell comment. If the name of `node`
 * is unknown, that comment also says where to run the command.
 */
export function formatCommandToRunOnNode(
  node: string,
  localNode: string,
  command: string,
  comment: string,
): string {
  if (node === UNIDENTIFIED_PEER_DISPLAY_NAME)
    return `${command}   # on ${node}: ${comment}`;
  return `${node === localNode ? command : wrapCommandInSsh(node, command)}   # ${comment}`;
}
