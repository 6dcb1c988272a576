import { collectors } from '../collectors/index.ts';
import type { HaService, ResourceManagerState } from '../model/service.ts';
import type { ClusterSnapshot, ClusterState } from './state.ts';

/**
 * Combines the resource managers of all collectors, since a Proxmox VE host can also run
 * Pacemaker. A collector that throws is left out, and passed to `onError`.
 */
export function getCombinedResourceManagerState(
  state: ClusterSnapshot,
  onError: (collector: string, error: unknown) => void = () => {},
): ResourceManagerState {
  const attempt = <T>(collector: string, task: () => T): T | undefined => {
    try {
      return task();
    } catch (error) {
      onError(collector, error);
      return undefined;
    }
  };
  const managers = collectors.flatMap(
    (collector) =>
      attempt(collector.name, () => collector.describeServices?.(state)) ?? [],
  );
  // concat() copies a large list much faster than flatMap().
  let services: readonly HaService[] = ([] as HaService[]).concat(
    ...managers.map((each) => each.services),
  );
  for (const collector of collectors)
    services =
      attempt(collector.name, () => collector.correctServices?.(services, state)) ??
      services;
  return {
    services,
    nodes: managers.flatMap(({ nodes }) => nodes),
    ignoresQuorum: managers.some((manager) => manager.ignoresQuorum),
    quorumLossEffect:
      managers.flatMap((each) => each.quorumLossEffect ?? []).join('. ') || undefined,
    quorumWayOut: managers.find((each) => each.quorumWayOut)?.quorumWayOut,
    fencingDisabled: managers.some((manager) => manager.fencingDisabled),
    watchdog: managers.find((manager) => manager.watchdog)?.watchdog,
    watchdogSeconds: managers.find((manager) => manager.watchdogSeconds)
      ?.watchdogSeconds,
  };
}

/**
 * Returns all names of a node, since Corosync and each resource manager can have their own.
 * Without `name`, the local node is used. The result is empty if no node has that name.
 */
export function listAllNamesOfNode(
  { configuration, localId, manager }: ClusterState,
  name?: string,
): readonly string[] {
  const nodes = [...(configuration?.nodes ?? []), ...manager.nodes];
  const id =
    name === undefined ? localId : nodes.find((node) => node.name === name)?.id;
  if (id === undefined) return [];
  return nodes.filter((node) => node.id === id).map((node) => node.name);
}
