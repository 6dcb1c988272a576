import { groupByKeys } from '../../../util/group-by.ts';
import { isFenceDevice } from '../resource-status.ts';
import type { PacemakerResource, PacemakerState, ResourceInstance } from '../state.ts';

/**
 * The Pacemaker resources that are reported together as one service: a group, a bundle or a
 * single resource.
 */
export interface ResourcesOfService {
  readonly name: string;
  readonly resources: readonly PacemakerResource[];
  /** The nodes on which at least one of the resources is active. */
  readonly nodes: readonly string[];
  /** The nodes on which at least one of the resources is promoted. */
  readonly promoted: readonly string[];
}

/** Returns the name of the service that a resource belongs to. */
export const getServiceName = ({ bundle, group, id }: PacemakerResource): string =>
  bundle ?? group ?? id;

/**
 * Groups Pacemaker's resources into services: one for each bundle, each group, and each
 * resource outside of those. Fence devices are left out.
 */
export function groupResourcesIntoServices(
  state: PacemakerState,
): ResourcesOfService[] {
  const groups = groupByKeys(
    state.resources.filter((resource) => !isFenceDevice(resource)),
    (resource) => [getServiceName(resource)],
  );
  return Array.from(groups, ([name, resources]) => {
    const active = resources.flatMap((resource) => resource.active);
    const promoted = active.filter((instance) => instance.promoted);
    return { name, resources, nodes: listNodes(active), promoted: listNodes(promoted) };
  });
}

/**
 * Lists the nodes that serve the clients of a service: those with a promoted instance if
 * there are any, and otherwise all on which it is active.
 */
export const listNodesServingClients = ({
  nodes,
  promoted,
}: ResourcesOfService): readonly string[] => (promoted.length > 0 ? promoted : nodes);

const listNodes = (instances: readonly ResourceInstance[]): string[] => [
  ...new Set(instances.map(({ node }) => node)),
];
