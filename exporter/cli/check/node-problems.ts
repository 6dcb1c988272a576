import { listNodePairLinks } from '../../collectors/corosync/links/links.ts';
import type { ClusterState } from '../../health/state.ts';
import type { Problem } from '../../model/problem.ts';
import { blocksReboot } from '../../reboot/failing-checks.ts';

/**
 * Returns a test for whether a problem concerns the node that has these names. That covers
 * the node itself, its links, the services that run on it, and whatever blocks its reboot.
 */
export function createNodeProblemFilter(
  state: ClusterState,
  aliases: readonly string[],
): (problem: Problem) => boolean {
  const isNode = (name: string | undefined): boolean =>
    name !== undefined && aliases.includes(name);
  const subjects = new Set([...aliases, ...listServiceNames(state, aliases)]);
  const isLocal = state.configuration?.nodes.some(
    ({ id, name }) => id === state.localId && isNode(name),
  );
  const downLinks = listNodePairLinks(state)
    .filter(
      ({ from, to, isInLocalPartition }) =>
        isInLocalPartition && (isNode(from.name) || isNode(to.name)),
    )
    .flatMap(({ downLinks = [] }) => downLinks.map(String));

  return (problem) => {
    const { check, labels, owners = [] } = problem;
    if (blocksReboot(aliases, problem) || owners.some(isNode)) return true;
    // If a whole network is down, the labels do not name every affected node.
    if (check.id === 'CorosyncLinkDown' && check.variant === 'network')
      return downLinks.includes(labels.link ?? '');
    if ('node' in labels) return isNode(labels.node) || isNode(labels.peer);
    if (check.perInstance && isLocal) return true;
    return Object.values(labels).some((value) => subjects.has(value));
  };
}

/** Lists the services that are active on a node, with their members and DRBD resources. */
function listServiceNames(
  state: ClusterState,
  aliases: readonly string[],
): readonly string[] {
  return state.manager.services
    .filter(({ nodes }) => nodes.some((node) => aliases.includes(node)))
    .flatMap(({ names, parts, drbdResources = [] }) => [
      ...names,
      ...parts.map(({ id }) => id),
      ...drbdResources,
    ]);
}
