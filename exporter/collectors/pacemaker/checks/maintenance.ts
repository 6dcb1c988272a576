import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { HOUR_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import { findNodeByName } from '../lookup.ts';
import { createUnmanagedResourceObstacle, isUnmanaged } from '../resource-status.ts';
import type { PacemakerNode, PacemakerResource, PacemakerState } from '../state.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

/** The check of standby, maintenance and unmanaged resources. */
export const maintenanceChecks = new CheckList<PacemakerCheckInputs>();

interface UnattendedVariants
  extends Record<'standby' | 'pending' | 'maintenance', CheckDefinition<'node'>> {
  readonly cluster: CheckDefinition<never>;
  readonly unmanaged: CheckDefinition<'resource'>;
}

/** Fails when a node, a resource or the cluster is in standby, in maintenance or unmanaged. */
export const PacemakerUnattended = maintenanceChecks.defineVariants(
  {
    id: 'PacemakerUnattended',
    severity: 'warning',
    pendingSeverity: 'info',
    forSeconds: 4 * HOUR_SECONDS,
    labels: ['node'],
    impact: 'Pacemaker does not recover the affected resources after a failure.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { nodes: 'others', kind: 'harmful', permanent: false },
    needs: ['status'],
    find: ({ status }, check) => findMaintenanceProblems(status, check),
  },
  {
    standby: {
      isPlannedWork: true,
      summary: '{node} is in standby',
      impact: 'The node cannot take over resources.',
    },
    pending: {
      isPlannedWork: true,
      summary: '{node} has not joined Pacemaker',
      impact: 'The node cannot take over resources.',
    },
    maintenance: {
      isPlannedWork: true,
      summary: '{node} is in maintenance',
      impact:
        'While {node} is up, Pacemaker does not monitor or recover its resources.',
    },
    cluster: {
      isPlannedWork: true,
      labels: [],
      summary: 'The cluster is in maintenance mode',
      impact: 'Pacemaker does not monitor or recover any resource.',
      rebootRefusal: {
        kind: 'none',
        because:
          'The simulation of the reboot shows which unmanaged resources would stay down, run twice or block the shutdown.',
      },
    },
    unmanaged: {
      labels: ['resource'],
      summary: '{resource} is unmanaged',
      impact: 'Pacemaker does not recover {resource} after a failure.',
      rebootRefusal: {
        kind: 'none',
        because:
          'The simulation of the reboot shows which unmanaged resources would stay down, run twice or block the shutdown.',
      },
    },
  },
);

/**
 * Reports what the operator has turned off, usually for a short time: nodes in standby or
 * maintenance, maintenance mode and unmanaged resources.
 */
export const findMaintenanceProblems = memoizeFinder(function* (
  state: PacemakerState,
  check: UnattendedVariants,
): Iterable<Problem> {
  for (const node of state.nodes)
    if (node.standby || node.maintenance) yield reportInactiveNode(node, check);

  if (state.maintenance) {
    const { command } = explainObstacleWithNextStep({ kind: 'maintenanceMode' });
    const cause = 'the cluster option maintenance-mode is true';
    yield createProblem(check.cluster, {}, { cause, command });
  } else {
    for (const resource of state.resources)
      if (isUnmanaged(resource) && !isOnNodeInMaintenance(resource, state))
        yield reportUnmanagedResource(resource, check);
  }
});

function reportInactiveNode(node: PacemakerNode, check: UnattendedVariants): Problem {
  const { name, standby, standbyOnFail, maintenance, pending } = node;
  // crm_mon shows a pending node in standby, whatever its attributes say.
  const variant = standby ? (pending ? 'pending' : 'standby') : 'maintenance';
  const setting =
    variant === 'pending'
      ? 'it is a member of Corosync, and Pacemaker lists it as pending'
      : `its node attribute ${variant} is set`;
  const endStandby = sh`crm_standby --node ${name} --delete`;
  const standbyCommand =
    standbyOnFail || pending
      ? 'crm_mon --one-shot --failcounts'
      : `crm_mon --one-shot   # when the work is done, run "${endStandby}", which can move resources to ${name}`;
  return createProblem(
    check[variant],
    { node: name },
    {
      cause: standbyOnFail ? 'a resource with on-fail=standby failed there' : setting,
      command: maintenance
        ? explainObstacleWithNextStep({ kind: 'maintenance', nodes: [name] }).command
        : standbyCommand,
      // A node that only votes, and never runs Pacemaker, is in standby permanently.
      forSeconds: pending ? Infinity : undefined,
    },
  );
}

/**
 * Whether a resource is active on a node in maintenance, or is the connection to a remote
 * node in maintenance. Such a connection resource has the name of its node.
 */
const isOnNodeInMaintenance = (
  { id, active }: PacemakerResource,
  state: PacemakerState,
): boolean =>
  [id, ...active.map(({ node }) => node)].some(
    (name) => findNodeByName(state, name)?.maintenance,
  );

function reportUnmanagedResource(
  resource: PacemakerResource,
  check: UnattendedVariants,
): Problem {
  const cause = createUnmanagedResourceObstacle(resource);
  const setting = cause.isResourceMaintenance ? 'maintenance=true' : 'is-managed=false';
  return createProblem(
    check.unmanaged,
    { resource: resource.id },
    {
      cause: `${setting} applies to ${cause.name}`,
      command: explainObstacleWithNextStep(cause).command,
      owners: resource.active.map(({ node }) => node),
    },
  );
}
