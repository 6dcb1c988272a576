import { listAllNamesOfNode } from '../health/resource-managers.ts';
import type { ClusterState } from '../health/state.ts';
import { escapeControls, unwrapCommandFromSsh } from '../util/shell.ts';

/**
 * Removes `ssh NODE` from the suggested commands that would connect to the local node, for
 * output that this node shows. The collectors keep that prefix, because their commands also
 * reach other nodes and notifications, whose reader must be told where to run them. It also keeps
 * each command on one line, because that of a service or a peer has not passed `createProblem`.
 */
export function removeSshToLocalNode<
  Item extends { readonly command?: string | undefined },
>(items: readonly Item[], state: ClusterState): readonly Item[] {
  const localNames = listAllNamesOfNode(state);
  return items.map((item) => {
    const command =
      item.command && escapeControls(unwrapCommandFromSsh(item.command, localNames));
    return command === item.command ? item : { ...item, command };
  });
}
