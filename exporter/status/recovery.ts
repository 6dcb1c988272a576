import { findReportedAbsence, reportsAbsentNode } from '../health/consequences.ts';
import type { ClusterState } from '../health/state.ts';
import { explainAbsence } from '../model/absence.ts';
import type { Problem } from '../model/problem.ts';
import type { HaService } from '../model/service.ts';
import { groupBy } from '../util/group-by.ts';
import { formatList, formatListWithIsOrAre } from '../util/text.ts';

/**
 * Says what happened to the nodes that these problems report as absent, such as "node1 was
 * fenced by node2". Undefined unless the history explains every one of them.
 */
export function describeAbsentNodes(
  state: ClusterState,
  problems: readonly Problem[],
): string | undefined {
  const absent = problems.filter(reportsAbsentNode);
  const explained = absent
    .flatMap((problem) => findReportedAbsence(problem, state) ?? [])
    .map((absence) => ({ name: absence.node.name, ...explainAbsence(absence) }))
    .filter(({ reason }) => reason !== 'left');
  if (absent.length === 0 || explained.length < absent.length) return undefined;
  // The history cannot explain a Corosync that has failed here, or that never started.
  if (!state.up && !explained.every(({ isPlanned }) => isPlanned)) return undefined;
  return Array.from(
    groupBy(explained, ({ describe }) => describe('')).values(),
    (group) => {
      const names = formatList(group.map(({ name }) => name));
      return group[0].describe(names, group.length);
    },
  ).join('; ');
}

/** Says whether the services have survived the absence of nodes. Empty if that is not known. */
export function describeRecovery(state: ClusterState): string {
  const { manager, members, quorum, pacemaker } = state;
  if (!quorum?.quorate || members === undefined || manager.services.length === 0)
    return '';
  const unclean = pacemaker.status?.nodes.filter((node) => node.unclean) ?? [];
  if (unclean.length > 0)
    return `Recovery is blocked while ${formatListWithIsOrAre(unclean.map(({ name }) => name))} unclean.`;
  const offline = new Set(
    manager.nodes.flatMap(({ id, name }) =>
      id === undefined || members.includes(id) ? [] : name,
    ),
  );
  // The resource manager lists a service on an absent node until that node has been fenced.
  // The service can still be running there.
  const mayBeDown = ({ nodes, pinnedNodes = [], status }: HaService): boolean =>
    (nodes.length > 0 && nodes.every((node) => offline.has(node))) ||
    pinnedNodes.some((node) => offline.has(node)) ||
    (status.failover === undefined &&
      status.level !== 'off' &&
      status.level !== 'good');
  const doubtful = manager.services.filter(mayBeDown).flatMap(({ names }) => names);
  return doubtful.length > 0
    ? `Possibly unavailable: ${formatList(doubtful)}.`
    : 'No managed service is down.';
}
