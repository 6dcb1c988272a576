import type { Problem } from '../../model/problem.ts';
import type { ResourceManagerState } from '../../model/service.ts';
import { memoizeByIdentityAndDeepEquality } from '../../util/memoize.ts';
import { findUnavailableFenceDevices } from './problems/fencing.ts';
import { findMaintenanceProblems } from './problems/maintenance.ts';
import {
  findDcAndUncleanNodeProblems,
  findNodeShutdownProblems,
} from './problems/nodes.ts';
import {
  createServiceBlocksRebootPredicate,
  findRebootProblems,
} from './problems/reboot.ts';
import {
  findMultipleActiveProblems,
  findRebootRiskAndCloneProblems,
  findResourcesWithoutMonitor,
} from './problems/resources.ts';
import { findServiceProblems } from './problems/services.ts';
import { groupResourcesIntoServices } from './service-groups.ts';
import {
  determineServiceStatus,
  type PredictionsAndRemovedNodes,
} from './service-status.ts';
import { summarizePacemakerServicesAndNodes } from './services.ts';
import type { CorosyncStateWithPacemaker, PacemakerState } from './state.ts';

/**
 * The result of evaluating one Pacemaker status: the services and nodes for display, and the
 * problems that the health checks found.
 */
export interface PacemakerServicesAndProblems {
  readonly manager: ResourceManagerState;
  readonly problems: readonly Problem[];
}

/**
 * Determines the status of each Pacemaker service (a group, bundle or single resource), and
 * the resulting problems. That is slow with many resources, so the result is reused until
 * Pacemaker's status, the failover predictions or the list of removed nodes changes.
 */
export const evaluateServicesAndProblems: (
  state: PacemakerState,
  context: PredictionsAndRemovedNodes,
) => PacemakerServicesAndProblems = memoizeByIdentityAndDeepEquality(createAssessment);

function createAssessment(
  state: PacemakerState,
  context: PredictionsAndRemovedNodes,
): PacemakerServicesAndProblems {
  const services = groupResourcesIntoServices(state).map((service) => ({
    ...service,
    status: determineServiceStatus(service, state, context),
  }));
  const blocksReboot = createServiceBlocksRebootPredicate(state, context.predictions);
  const problems = [
    ...findDcAndUncleanNodeProblems(state, context.removedNodes),
    ...findMultipleActiveProblems(state, services),
    ...findUnavailableFenceDevices(state, services),
    ...findRebootRiskAndCloneProblems(state, services),
    ...findResourcesWithoutMonitor(state),
    ...findMaintenanceProblems(state),
    ...findNodeShutdownProblems(state),
    ...findServiceProblems(services, blocksReboot),
  ];
  return {
    manager: summarizePacemakerServicesAndNodes(state, services, context.removedNodes),
    problems: [...problems, ...findRebootProblems(state, services, problems)],
  };
}

/** Collects the peers' failover predictions, and the nodes removed from corosync.conf. */
export function getPeerFailoverPredictionsAndRemovedNodes(
  state: PacemakerState,
  { peerReports, configuration }: CorosyncStateWithPacemaker,
): PredictionsAndRemovedNodes {
  const configuredIds = new Set(configuration?.nodes.map(({ id }) => id));
  const isRemoved = (id: number | undefined): boolean =>
    id !== undefined && configuration?.hasNodeList === true && !configuredIds.has(id);
  return {
    predictions: new Map(
      Object.entries(peerReports).map(
        ([id, { blockedResources, failoverBlockers }]) => [
          Number(id),
          { blockedResources, failoverBlockers },
        ],
      ),
    ),
    removedNodes: state.nodes.filter(({ id }) => isRemoved(id)).map(({ name }) => name),
  };
}
