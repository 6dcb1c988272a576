import type { Problem } from '../model/problem.ts';
import { describeResourceManagers } from './resource-managers.ts';
import type { ClusterState } from './state.ts';

/**
 * Selects the problems that this node reports. Every exporter detects the problems of all
 * services, but leaves each one to its owner, as long as that node runs an exporter.
 */
export function selectOwnedProblems<T extends Problem>(
  state: ClusterState,
  problems: readonly T[],
): readonly T[] {
  if (problems.every(({ owners }) => owners === undefined)) return problems;
  const exporterIds = mapNamesToExporters(state);
  return problems.filter(({ owners = [] }) => {
    const ids = owners.flatMap((name) => exporterIds.get(name) ?? []);
    return ids.length === 0 || ids.some((id) => id === state.localId);
  });
}

/**
 * Selects the problems that this node exports as health checks. A per-instance alert keeps
 * the `instance` label, so only one exporter may raise it.
 */
export function selectAlertingProblems<T extends Problem>(
  state: ClusterState,
  problems: readonly T[],
): readonly T[] {
  const owned = selectOwnedProblems(state, problems);
  if (owned.every(({ alertingNode }) => alertingNode === undefined)) return owned;
  const exporterIds = mapNamesToExporters(state);
  const lowestId = Math.min(...exporterIds.values());
  return owned.filter(
    ({ alertingNode }) =>
      alertingNode === undefined ||
      exporterIds.size === 0 ||
      (exporterIds.get(alertingNode) ?? lowestId) === state.localId,
  );
}

/** Maps each name of a node that runs an exporter, this one included, to its node ID. */
function mapNamesToExporters(state: ClusterState): ReadonlyMap<string, number> {
  const nodes = [
    ...(state.configuration?.nodes ?? []),
    ...describeResourceManagers(state).nodes,
  ];
  const exporterIds = new Map<string, number>();
  for (const { id, name } of nodes)
    if (id !== undefined && (id === state.localId || id in state.peerReports))
      exporterIds.set(name, id);
  return exporterIds;
}
