import { formatList } from '../../../util/text.ts';
import {
  explainObstacleWithNextStep,
  type ObstacleTextAndNextStep,
} from '../causes.ts';
import type { PacemakerResource, PacemakerState } from '../state.ts';

/** Lists the nodes on which a replica runs, and its agent says that it does not replicate. */
export function listNodesNotReplicating(
  { id, active }: PacemakerResource,
  { databases }: PacemakerState,
): string[] {
  const nodes = databases?.get(id)?.notReplicating ?? [];
  // The status can be newer than the helper's finding.
  return active
    .filter((each) => !each.promoted && !each.failed && !each.stopping)
    .map(({ node }) => node)
    .filter((node) => nodes.includes(node));
}

/** Lists the nodes with an instance that has not failed and, if it is a replica, replicates. */
export function listWorkingNodes(
  resource: PacemakerResource,
  state: PacemakerState,
): string[] {
  const notReplicating = listNodesNotReplicating(resource, state);
  return resource.active
    .filter(({ node, failed }) => !failed && !notReplicating.includes(node))
    .map(({ node }) => node);
}

/** Whether a resource is promotable, and nothing in the cluster shows whether it replicates. */
export function hidesReplication(
  { id, promotable }: PacemakerResource,
  { databases }: PacemakerState,
): boolean {
  const database = databases?.get(id);
  return promotable && !database?.stateAttribute && !database?.hasRebootEvidence;
}

/** Says that the replicas on some nodes do not replicate. */
export const explainReplicas = (
  { id }: PacemakerResource,
  nodes: readonly string[],
  { databases }: PacemakerState,
): ObstacleTextAndNextStep =>
  explainObstacleWithNextStep({
    kind: 'unfit',
    name: id,
    nodes,
    detail: databases?.get(id)?.stateAttribute ?? '',
  });

/** Says why the failover and the reboots of these resources cannot be judged, if that is so. */
export function explainUnjudgedLayout(
  resources: readonly PacemakerResource[],
  { databases }: PacemakerState,
): string | undefined {
  const ids = resources
    .map(({ id }) => id)
    .filter((id) => databases?.get(id)?.isScaleOut);
  if (ids.length === 0) return undefined;
  return `the scale-out layout of ${formatList(ids)} spreads the data over several nodes, which promotion scores do not show`;
}
