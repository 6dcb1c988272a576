import { isFenceDevice } from './resource-status.ts';
import type { PacemakerState, Resource } from './state.ts';

/** What the page shows as one service: a group, a bundle or a single resource. */
export interface Group {
  readonly name: string;
  readonly resources: readonly Resource[];
  /** Nodes on which at least one of the resources runs, or is promoted. */
  readonly nodes: readonly string[];
  readonly promoted: readonly string[];
}

/** All but fence devices. */
export function groupsIn(state: PacemakerState): Group[] {
  const groups = new Map<string, Resource[]>();
  for (const resource of state.resources.filter((each) => !isFenceDevice(each))) {
    const name = resource.bundle ?? resource.group ?? resource.id;
    groups.set(name, [...(groups.get(name) ?? []), resource]);
  }
  return [...groups].map(([name, resources]) => {
    const active = resources.flatMap((resource) => resource.active);
    const promoted = active.filter((instance) => instance.promoted);
    return { name, resources, nodes: nodesIn(active), promoted: nodesIn(promoted) };
  });
}

const nodesIn = (instances: Resource['active']): string[] => [
  ...new Set(instances.map(({ node }) => node)),
];
