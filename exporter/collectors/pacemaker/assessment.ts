import { isDeepStrictEqual } from 'node:util';
import type { Problem } from '../../model/problem.ts';
import type { ResourceManager } from '../../model/service.ts';
import { findUnavailableFenceDevices } from './problems/fencing.ts';
import { findMaintenanceProblems } from './problems/maintenance.ts';
import { findRecoveryProblems, findShutdownProblems } from './problems/nodes.ts';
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

/** The services of one Pacemaker status, and the problems that follow from that status. */
export interface PacemakerAssessment {
  readonly manager: ResourceManager;
  readonly problems: readonly Problem[];
}

/** The latest assessment of each snapshot, with the context that it was made for. */
const assessments = new WeakMap<
  PacemakerState,
  { readonly context: ClusterContext; readonly assessment: PacemakerAssessment }
>();

/**
 * Determines the status of each Pacemaker service, and the resulting problems. That is slow
 * with many resources, so the result is reused until the status or its context changes.
 */
export function assessPacemaker(
  state: PacemakerState,
  context: ClusterContext,
): PacemakerAssessment {
  const cached = assessments.get(state);
  const assessment =
    cached && isDeepStrictEqual(cached.context, context)
      ? cached.assessment
      : createAssessment(state, context);
  // Keeping the newest context lets the next comparison find identical arrays.
  assessments.set(state, { context, assessment });
  return assessment;
}

function createAssessment(
  state: PacemakerState,
  context: ClusterContext,
): PacemakerAssessment {
  const services = groupIntoServices(state).map((service) => ({
    ...service,
    status: determineServiceStatus(service, state, context),
  }));
  return {
    manager: describeResourceManager(state, services, context.removedNodes),
    problems: [
      ...findRecoveryProblems(state, context.removedNodes),
      ...findDuplicateResources(state, services),
      ...findUnavailableFenceDevices(state, services),
      ...findSimulationProblems(state, services),
      ...findMissingMonitors(state),
      ...findMaintenanceProblems(state),
      ...findShutdownProblems(state),
      ...findServiceProblems(services),
    ],
  };
}

/** Collects the peers' failover predictions, and the nodes that corosync.conf has lost. */
export function createClusterContext(
  state: PacemakerState,
  { views, configuration }: PacemakerCluster,
): ClusterContext {
  const configuredIds = new Set(configuration?.nodes.map(({ id }) => id));
  const isRemoved = (id: number | undefined): boolean =>
    id !== undefined && configuration?.hasNodeList === true && !configuredIds.has(id);
  return {
    predictions: new Map(
      Object.entries(views).map(([id, { notReady, losses }]) => [
        Number(id),
        { notReady, losses },
      ]),
    ),
    removedNodes: state.nodes.filter(({ id }) => isRemoved(id)).map(({ name }) => name),
  };
}
