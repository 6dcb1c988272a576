import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import {
  createProblem,
  type Problem,
  type ProblemDetails,
} from '../../../model/problem.ts';
import { formatList } from '../../../util/text.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import {
  formatLrmStatusCommand,
  HA_STATUS_COMMAND,
  SEE_GUEST_RUNBOOK,
} from '../commands.ts';
import { type GuestFailoverPredictions, predictGuestFailovers } from '../failover.ts';
import type { QuorumAndPeerReportsByNode } from '../failover-context.ts';
import { isMaintenanceOrShutdownState } from '../queries.ts';
import type { ProxmoxNode, ProxmoxState } from '../state.ts';
import { selectAlertingNode } from './alerting-node.ts';
import type { ProxmoxCheckInputs } from './inputs.ts';

/** The checks of nodes that are out of service. */
export const nodeChecks = new CheckList<ProxmoxCheckInputs>();

/**
 * The alert delay for a node's maintenance or shutdown while it waits for a guest that cannot
 * move, and so cannot finish without the operator.
 */
const BLOCKED_EVACUATION_SECONDS = 15 * MINUTE_SECONDS;

/** Fails when a node is in HA maintenance mode. */
export const ProxmoxMaintenance = nodeChecks.define({
  id: 'ProxmoxMaintenance',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: 4 * HOUR_SECONDS,
  isPlannedWork: true,
  labels: ['node'],
  summary: '{node} is in maintenance',
  impact: 'The node cannot take over HA guests.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  perInstance: true,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['status', 'context'],
  find: ({ status, context }, check) =>
    findNodesOutOfService(status, context, 'maintenance', check),
});

/**
 * Health check that fails while a node's local resource manager (LRM) is shutting down or
 * restarting. Its alert fires only if that does not finish within the alert delay.
 */
export const ProxmoxNodeShuttingDown = nodeChecks.define({
  id: 'ProxmoxNodeShuttingDown',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: 4 * HOUR_SECONDS,
  labels: ['node'],
  summary: 'pve-ha-lrm on {node} is stopping or stopped',
  impact: 'The node cannot take over guests.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
  needs: ['status', 'context'],
  find: ({ status, context }, check) =>
    findNodesOutOfService(status, context, 'shutdown', check),
});

/**
 * Reports the nodes that are in maintenance, or those that are shutting down or restarting.
 * They may reboot next.
 */
export function* findNodesOutOfService(
  state: ProxmoxState,
  context: QuorumAndPeerReportsByNode,
  kind: 'maintenance' | 'shutdown',
  check: CheckDefinition<'node'>,
): Iterable<Problem> {
  for (const node of state.nodes) {
    if (!isMaintenanceOrShutdownState(node.state)) continue;
    if ((node.state === 'maintenance') !== (kind === 'maintenance')) continue;
    yield createProblem(
      check,
      { node: node.name },
      {
        ...explainOutOfService(node, predictGuestFailovers(state, context)),
        ...(check.perInstance && {
          alertingNode: selectAlertingNode(state, context, node.name),
        }),
      },
    );
  }
}

/** Says why a node is out of service, and names any running guests that could not fail over. */
function explainOutOfService(
  { name, state }: ProxmoxNode,
  { input, blockers }: GuestFailoverPredictions,
): ProblemDetails {
  // An LRM that is stopped or restarted leaves its guests running, in the freeze state.
  const stuck = input.guests
    .filter((guest) => state !== 'restart' && guest.state !== 'freeze')
    .filter(({ id, node, running }) => running && node === name && blockers.get(id))
    .map(({ id }) => id);
  const cause = `the HA mode of the node is ${state}`;
  return stuck.length === 0
    ? {
        cause,
        command: state === 'restart' ? formatLrmStatusCommand(name) : HA_STATUS_COMMAND,
      }
    : {
        cause: `${cause}, but it still runs ${formatList(stuck)}`,
        command: `${HA_STATUS_COMMAND}${SEE_GUEST_RUNBOOK}`,
        forSeconds: BLOCKED_EVACUATION_SECONDS,
      };
}
