import type { Problem } from '../model/problem.ts';
import type { ClusterState } from './state.ts';

/**
 * Selects the problems that this node's exporter is responsible for reporting. Every exporter
 * detects the problems of all services, but leaves each one to the nodes in its `owners`
 * field, as long as one of them runs an exporter. If they may not know of a critical problem
 * or a past event, one other exporter reports it too.
 */
export function selectProblemsReportedByThisNode<T extends Problem>(
  state: ClusterState,
  problems: readonly T[],
): readonly T[] {
  const concernsEveryNode = ({ owners, alertingNode }: Problem): boolean =>
    owners === undefined && alertingNode === undefined;
  if (problems.every(concernsEveryNode)) return problems;
  const exporterIds = mapNamesToExporters(state);
  const isLocal = (name: string): boolean =>
    exporterIds.has(name) && exporterIds.get(name) === state.localId;
  // A report with a failover prediction shows that its exporter can read the resource manager.
  const informedIds = [...exporterIds.values()].filter(
    (id) => state.peerReports[id]?.blockedResources !== undefined,
  );
  const isInformed = (name: string): boolean =>
    informedIds.some((id) => id === exporterIds.get(name));
  const isSubstitute = Math.min(...informedIds) === state.localId;
  return problems.filter((problem) => {
    const { owners = [], alertingNode } = problem;
    // A node that has lost Corosync sees no peers, but must not take over their alerts.
    if ('isHeld' in problem && problem.isHeld) {
      const responsible = alertingNode === undefined ? owners : [alertingNode];
      return responsible.length === 0 || responsible.some(isLocal);
    }
    if (owners.some(isLocal) || !owners.some((name) => exporterIds.has(name)))
      return true;
    return isSubstitute && mustNotDependOnOwner(problem) && !owners.some(isInformed);
  });
}

/**
 * Selects the problems that this node exports in the `corosync_health_check` metric. An alert
 * that keeps the `instance` label is not deduplicated across nodes, so only one exporter may
 * raise it. A problem that must not depend on its owner is exported wherever it is known.
 */
export function selectProblemsAlertedByThisNode<T extends Problem>(
  state: ClusterState,
  problems: readonly T[],
): readonly T[] {
  const reported = new Set(selectProblemsReportedByThisNode(state, problems));
  const owned = problems.filter(
    (problem) => reported.has(problem) || mustNotDependOnOwner(problem),
  );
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

/**
 * Whether a problem must not depend on its owner. The owner can have missed a past event, and
 * can be unable to read its resource manager. It reports the latter, but only as a warning.
 */
const mustNotDependOnOwner = (problem: Problem): boolean =>
  !problem.check.perInstance &&
  !('isHeld' in problem && problem.isHeld) &&
  (problem.check.severity === 'critical' || problem.check.reportsPastEvent === true);

/** Maps each name of a node that runs an exporter, this one included, to its node ID. */
function mapNamesToExporters(state: ClusterState): ReadonlyMap<string, number> {
  const nodes = [...(state.configuration?.nodes ?? []), ...state.manager.nodes];
  const exporterIds = new Map<string, number>();
  for (const { id, name } of nodes)
    if (id !== undefined && (id === state.localId || id in state.peerReports))
      exporterIds.set(name, id);
  return exporterIds;
}
