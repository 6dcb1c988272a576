import { sh, wrapCommandInSsh } from '../../util/shell.ts';
import { UNIDENTIFIED_PEER_DISPLAY_NAME } from './node-names.ts';
import type { DrbdResource, VolumeReplica } from './state.ts';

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

/** Returns the command that drops the connection to a replica's node and opens it again. */
export function formatReconnectCommand(
  resource: DrbdResource,
  replica: VolumeReplica,
): string {
  const target = formatConnectionName(resource, replica);
  return sh`drbdadm disconnect ${target}; drbdadm connect ${target}`;
}

/** Returns the command that overwrites the blocks in which a peer's replica differs. */
export function formatOutOfSyncRepairCommand(
  resource: DrbdResource,
  replica: VolumeReplica,
): string {
  // DRBD 8.4 resyncs the marked blocks when it reconnects.
  const command = replica.peerName
    ? sh`drbdadm invalidate-remote --reset-bitmap=no ${formatConnectionName(resource, replica)}`
    : formatReconnectCommand(resource, replica);
  return `${command}   # overwrites those blocks on ${replica.node}, which cannot take over meanwhile`;
}

const formatConnectionName = (
  { name }: DrbdResource,
  { peerName }: VolumeReplica,
): string => (peerName ? `${name}:${peerName}` : name);
