import type { QuorumAndPeerReportsByNode } from '../failover-context.ts';
import type { ProxmoxState } from '../state.ts';

/**
 * Selects the node whose exporter raises an alert that keeps the `instance` label: the
 * affected node, or else the one with the lowest ID. An exporter that cannot read the HA
 * status is skipped, because it does not see the problem.
 */
export function selectAlertingNode(
  { nodes, guests }: ProxmoxState,
  { reportedNotReady }: QuorumAndPeerReportsByNode,
  affectedNode = '',
): string {
  // Without HA guests, a peer's report does not show whether it can read the HA status.
  if (guests.length === 0) return affectedNode;
  const readers = nodes.filter(({ name }) => reportedNotReady.get(name) !== undefined);
  if (readers.some(({ name }) => name === affectedNode)) return affectedNode;
  return readers.sort((a, b) => a.id - b.id)[0]?.name ?? affectedNode;
}
