import type { Problem } from '../../model/problem.ts';
import type { ResourceManager } from '../../model/service.ts';
import { cachePerSnapshotAndContext } from './cache.ts';
import { findUnavailableFenceDevices } from './problems/fencing.ts';
import { findMaintenanceProblems } from './problems/maintenance.ts';
import { findRecoveryProblems, findShutdownProblems } from './problems/nodes.ts';
import { createRebootBlockTest, findRebootProblems } from './problems/reboot.ts';
import {
  findDuplicateResources,
  findMissingMonitors,
  findSimulationProblems,
} from './problems/resources.ts';
import { findServiceProblems } from './problems/services.ts';
import { groupIntoServices } from './service-groups.ts';
import { type ClusterContext, determineServiceStatus } from './service-status.ts';
import { describeResourceManager } from './services.ts';
import type { PacemakerCluster, PacemakerState } from './state.ts';

/**
 * The result of evaluating one Pacemaker status: the services and nodes for display, and the
 * problems that the health checks found.
 */
export interface PacemakerAssessment {
  readonly manager: ResourceManager;
  readonly problems: readonly Problem[];
}

/**
 * Determines the status of each Pacemaker service (a group, bundle or single resource), and
 * the resulting problems. That is slow with many resources, so the result is reused until
 * Pacemaker's status, the failover predictions or the list of removed nodes changes.
 */
export const assessPacemaker: (
  state: PacemakerState,
  context: ClusterContext,
) => PacemakerAssessment = cachePerSnapshotAndContext(createAssessment);

function createAssessment(
  state: PacemakerState,
  context: ClusterContext,
): PacemakerAssessment {
  const services = groupIntoServices(state).map((service) => ({
    ...service,
    status: determineServiceStatus(service, state, context),
  }));
  const blocksReboot = createRebootBlockTest(state, context.predictions);
  const problems = [
    ...findRecoveryProblems(state, context.removedNodes),
    ...findDuplicateResources(state, services),
    ...findUnavailableFenceDevices(state, services),
    ...findSimulationProblems(state, services),
    ...findMissingMonitors(state),
    ...findMaintenanceProblems(state),
    ...findShutdownProblems(state),
    ...findServiceProblems(services, blocksReboot),
  ];
  return {
    manager: describeResourceManager(state, services, context.removedNodes),
    problems: [...problems, ...findRebootProblems(state, services, problems)],
  };
}

/** Collects the peers' failover predictions, and the nodes removed from corosync.conf. */
export function createClusterContext(
  state: PacemakerState,
  { peerReports, configuration }: PacemakerCluster,
): ClusterContext {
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
