import {
  explainObstacleWithNextStep,
  isCausedByMaintenance,
  type ResourceObstacle,
} from '../causes.ts';
import { findNodeByName } from '../lookup.ts';
import {
  findWhyResourceIsDown,
  hasCurrentFailure,
  isAwaitingSimulationResult,
  isCloned,
  isResourceStarting,
  isUnmanaged,
  isWantedButNotServing,
  listFailedNodes,
  listInstanceFailures,
  listInstancesServingClients,
} from '../resource-status.ts';
import type { PacemakerResource, PacemakerState } from '../state.ts';
import {
  type CrashLoops,
  findHarmfulFailure,
  findMissingInstance,
} from './clone-clients.ts';
import {
  determineFailoverStatus,
  type FailoverPredictionsByNodeId,
} from './failover-status.ts';
import type { ResourcesOfService } from './service-groups.ts';
import type { PacemakerServiceStatus, ServiceStatusKind } from './status-kinds.ts';

/** The inputs that the status of a service needs besides crm_mon's output. */
export interface ServiceStatusInputs {
  readonly predictions: FailoverPredictionsByNodeId;
  /** The nodes that Pacemaker still lists, although corosync.conf does not. */
  readonly removedNodes: readonly string[];
  readonly crashLoops: CrashLoops;
}

/** Determines whether a service is running and, if so, whether it could fail over. */
export const determineServiceStatus = (
  service: ResourcesOfService,
  state: PacemakerState,
  { predictions, removedNodes, crashLoops }: ServiceStatusInputs,
): PacemakerServiceStatus =>
  findFault(service, state, crashLoops) ??
  findRunningStop(service) ??
  findRunningStart(service, state, removedNodes) ??
  findIntentionalStop(service) ??
  determineFailoverStatus(service, state, predictions);

function createStatus(
  kind: ServiceStatusKind,
  obstacle?: ResourceObstacle,
): PacemakerServiceStatus {
  if (obstacle === undefined) return { kind };
  const { text: cause, command } = explainObstacleWithNextStep(obstacle);
  return {
    kind,
    cause,
    command,
    ...(obstacle.kind === 'retrying' && { isRetrying: true }),
  };
}

function findFault(
  service: ResourcesOfService,
  state: PacemakerState,
  crashLoops: CrashLoops,
): PacemakerServiceStatus | undefined {
  const { resources } = service;
  if (resources.some(({ duplicates = [] }) => duplicates.length > 0))
    return { kind: 'duplicate' };
  if (hasServingInstance(service, state))
    return judgeOtherInstances(service, state, crashLoops);
  const faulty = resources.filter(
    (each) =>
      each.blocked ||
      each.outageFailure ||
      hasCurrentFailure(each, state) ||
      (isWantedButNotServing(each) && !isResourceStarting(each)),
  );
  const unmanagedIds = new Set(resources.filter(isUnmanaged).map(({ id }) => id));
  // The fault of an unmanaged member is expected, and must not hide that of a managed one.
  const managedFault = faulty.find((each) => isManagedFault(each, unmanagedIds, state));
  const resource = managedFault ?? faulty[0];
  if (resource === undefined) return undefined;

  const cause = findWhyResourceIsDown(resource, state);
  // The service may be between its stop on one node and its start on another.
  if (cause.kind === 'simulationPending')
    return findRunningStop(service) ?? createStatus('moving', cause);
  const kind = classifyFault(resource, service, state);
  return {
    ...createStatus(kind, cause),
    hasManagedFault: managedFault !== undefined,
    ...(resource.failed &&
      resource.outageFailure?.task === 'promote' && { isRetrying: true }),
  };
}

/** Returns the status of a clone or bundle with a serving instance, if another one has failed or is missed. */
function judgeOtherInstances(
  { resources }: ResourcesOfService,
  state: PacemakerState,
  crashLoops: CrashLoops,
): PacemakerServiceStatus | undefined {
  for (const resource of resources) {
    const harm = findHarmfulFailure(resource, state, crashLoops);
    if (harm === undefined) continue;
    const status = createStatus('failed', harm.failure);
    return {
      ...status,
      cause: `${status.cause}, and ${harm.effect}`,
      hasManagedFault: !isUnmanaged(resource),
    };
  }
  const [failure] = resources.flatMap((each) => listInstanceFailures(each, state));
  for (const resource of resources) {
    const missing = findMissingInstance(resource, state);
    if (missing === undefined) continue;
    const { dependent, node, cause } = missing;
    const status = createStatus(
      cause.kind === 'stopping' ? 'moving' : 'starting',
      cause,
    );
    return {
      ...status,
      cause: `${dependent} needs ${resource.id} on ${node}, and ${status.cause}`,
      isDegraded: failure !== undefined,
    };
  }
  return failure && createStatus('degraded', failure);
}

/** Whether a clone or bundle has a serving instance on a node on which no instance has failed. */
function hasServingInstance(
  { resources }: ResourcesOfService,
  state: PacemakerState,
): boolean {
  // No instance of a globally unique clone can stand in for another.
  if (resources.some((each) => !isCloned(each) || each.isUnique || each.blocked))
    return false;
  const failedNodes = resources.flatMap((each) => listFailedNodes(each, state));
  return resources.every(
    (each) =>
      (each.disabled && each.active.length === 0) ||
      listInstancesServingClients(each).some(
        ({ node, stopping }) => !stopping && !failedNodes.includes(node),
      ),
  );
}

function isManagedFault(
  resource: PacemakerResource,
  unmanagedIds: ReadonlySet<string>,
  state: PacemakerState,
): boolean {
  if (unmanagedIds.size === 0 || unmanagedIds.has(resource.id)) return false;
  const cause = findWhyResourceIsDown(resource, state);
  if (isAwaitingSimulationResult(cause)) return false;
  return (
    resource.failed ||
    !(isCausedByMaintenance(cause) || unmanagedIds.has(cause.name ?? ''))
  );
}

function classifyFault(
  resource: PacemakerResource,
  { nodes }: ResourcesOfService,
  state: PacemakerState,
): ServiceStatusKind {
  const { blocked, outageFailure, promotable } = resource;
  if (blocked) return 'blocked';
  if (nodes.length === 0) return 'stopped';
  // Each retry of a promotion leaves a failed instance for a moment. Another kind would be another alert.
  if (hasCurrentFailure(resource, state) && outageFailure?.task !== 'promote')
    return 'failed';
  return promotable ? 'unpromoted' : 'partial';
}

/**
 * Returns the status `moving` if Pacemaker is stopping or demoting all serving instances of
 * one of a service's resources, unless the operator has requested that. Such a stop can hang
 * until its timeout, for example on a busy file system.
 */
function findRunningStop({
  resources,
}: ResourcesOfService): PacemakerServiceStatus | undefined {
  for (const resource of resources) {
    const serving = listInstancesServingClients(resource);
    if (resource.disabledBy || serving.length === 0) continue;
    if (!serving.every(({ stopping }) => stopping)) continue;
    const nodes = serving.map(({ node }) => node);
    return createStatus('moving', { kind: 'stopping', name: resource.id, nodes });
  }
  return undefined;
}

function findRunningStart(
  service: ResourcesOfService,
  state: PacemakerState,
  removedNodes: readonly string[],
): PacemakerServiceStatus | undefined {
  const resource = service.resources.find(isResourceStarting);
  if (resource === undefined) return undefined;
  const cause = findWhyResourceIsDown(resource, state);
  if (cause.kind === 'retrying')
    return createStatus(classifyFault(resource, service, state), cause);
  // The simulation leaves removed nodes out, and so predicts a start that the real
  // scheduler holds back until it has fenced them.
  const unfenced =
    state.fencingEnabled && cause.kind === 'simulationPending'
      ? removedNodes.find((name) => findNodeByName(state, name)?.unclean)
      : undefined;
  return createStatus(
    'starting',
    unfenced ? { kind: 'removedNode', name: unfenced } : cause,
  );
}

function findIntentionalStop({
  resources,
  nodes,
  promoted,
}: ResourcesOfService): PacemakerServiceStatus | undefined {
  const resource = resources.find(({ disabledBy }) => disabledBy);
  const cause = resource?.disabledBy;
  if (nodes.length > 0)
    return resource?.promotable && promoted.length === 0
      ? createStatus('unpromotedIntentionally', cause)
      : undefined;
  // A service that is itself disabled needs no further explanation.
  return cause?.kind === 'disabled' && cause.waitsFor === undefined
    ? { kind: 'disabled' }
    : createStatus('stoppedIntentionally', cause);
}
