import { groupByKeys } from './lookup.ts';
import { isFenceDevice } from './resource-status.ts';
import type { PacemakerState, Resource, ResourceInstance } from './state.ts';

/** The resources that form one service: a group, a bundle or a single resource. */
export interface ServiceGroup {
  readonly name: string;
  readonly resources: readonly Resource[];
  /** The nodes on which at least one of the resources is active. */
  readonly nodes: readonly string[];
  /** The nodes on which at least one of the resources is promoted. */
  readonly promoted: readonly string[];
}

/** Groups the resources of a snapshot into services. Fence devices are not services. */
export function groupIntoServices(state: PacemakerState): ServiceGroup[] {
  const groups = groupByKeys(
    state.resources.filter((resource) => !isFenceDevice(resource)),
    ({ bundle, group, id }) => [bundle ?? group ?? id],
  );
  return Array.from(groups, ([name, resources]) => {
    const active = resources.flatMap((resource) => resource.active);
    const promoted = active.filter((instance) => instance.promoted);
    return { name, resources, nodes: listNodes(active), promoted: listNodes(promoted) };
  });
}

/** Lists the nodes that serve the clients of a service: the promoted ones, if it has any. */
export const listServingNodes = ({
  nodes,
  promoted,
}: ServiceGroup): readonly string[] => (promoted.length > 0 ? promoted : nodes);

const listNodes = (instances: readonly ResourceInstance[]): string[] => [
  ...new Set(instances.map(({ node }) => node)),
];
