import { isCausedByMaintenance, type ResourceObstacle } from './causes.ts';
import {
  findLastFailure,
  findLastStartOrFailure,
  findNodeByName,
  findResourceById,
  isAmongFailures,
  isCommandLineBan,
  listBans,
  listPrimitivesByOwnOrParentId,
  listResourceAndParentIds,
  listResourcesOrderedAfter,
} from './lookup.ts';
import { getIfKnown } from './parse/attribute-sets.ts';
import { isCibFalse } from './parse/values.ts';
import type {
  PacemakerResource,
  PacemakerState,
  ResourceFailureEvent,
  ResourceInstance,
} from './state.ts';

/** Whether a resource is a fence device. */
export const isFenceDevice = ({ agent }: Pick<PacemakerResource, 'agent'>): boolean =>
  agent.startsWith('stonith:');

/** Whether a resource is the connection to a Pacemaker remote node or guest node. */
export const isRemoteNodeConnection = ({ agent, bundle }: PacemakerResource): boolean =>
  agent === 'ocf:pacemaker:remote' && bundle === undefined;

/** Whether a resource is part of a clone or bundle, and so can have several instances. */
export const isCloned = ({ clone, bundle }: PacemakerResource): boolean =>
  (clone ?? bundle) !== undefined;

/**
 * Whether the operator has made a resource unmanaged. Blocked resources are excluded,
 * although crm_mon also shows them as unmanaged.
 */
export const isUnmanaged = ({ managed, blocked }: PacemakerResource): boolean =>
  !managed && !blocked;

/**
 * Whether an instance has failed, and Pacemaker will not recover it, because the resource is
 * blocked or unmanaged. crm_mon and the scheduler still count it as active.
 */
export function isInstanceUnrecoverable(
  { managed, blocked, duplicates = [] }: PacemakerResource,
  { failed = false, failureIgnored }: ResourceInstance,
): boolean {
  // crm_mon can show an unmanaged resource as failed just because it runs twice.
  const isUnattended = !managed && duplicates.length === 0;
  return failed && !failureIgnored && (blocked || isUnattended);
}

/**
 * Lists the instances of a resource that serve clients: the promoted ones if the resource is
 * promotable, and otherwise all active ones.
 */
export const listInstancesServingClients = ({
  active,
  promotable,
}: PacemakerResource): readonly ResourceInstance[] =>
  active.filter(({ promoted }) => promoted || !promotable);

/**
 * Whether a resource should serve clients, but does not. The role of an unmanaged resource
 * is ignored: after a restart, Pacemaker has only probed whether it runs.
 */
export function isWantedButNotServing(resource: PacemakerResource): boolean {
  const { disabled, disabledBy, managed, promotable, active } = resource;
  const mustBePromoted = promotable && managed && !disabledBy;
  return !disabled && !active.some(({ promoted }) => promoted || !mustBePromoted);
}

/** Whether a resource should serve clients, but has no working instance that does. */
export function isResourceUnavailable(resource: PacemakerResource): boolean {
  // crm_mon lists a failed instance as active until Pacemaker stops it, which may be never.
  const serving = listInstancesServingClients(resource);
  const hasFailed = serving.length > 0 && serving.every(({ failed }) => failed);
  return hasFailed || isWantedButNotServing(resource);
}

/** Whether a resource is being started or promoted, or waits for another one that is. */
export const isResourceStarting = (resource: PacemakerResource): boolean =>
  isWantedButNotServing(resource) &&
  (resource.starting.length > 0 || resource.cause?.kind === 'soon');

/**
 * Whether a resource should serve clients but does not, and is known to be neither starting
 * nor stopped intentionally. The result is false for a few seconds after each change, until
 * the simulation has determined the reason.
 */
export function isResourceConfirmedDown(
  resource: PacemakerResource,
  state: PacemakerState,
): boolean {
  if (!isWantedButNotServing(resource) || isResourceStarting(resource)) return false;
  // Pacemaker also uses a stopped fence device, unless the device cannot run anywhere.
  if (isFenceDevice(resource)) return resource.cause !== undefined;
  return !isAwaitingSimulationResult(findWhyResourceIsDown(resource, state));
}

/**
 * Whether a resource is down, and not because of maintenance. After a refresh, a running resource
 * looks stopped until it has been probed. Only the simulation can confirm that it is down, and
 * during maintenance, the simulation starts nothing.
 */
export const isUnableToRun = (
  resource: PacemakerResource,
  state: PacemakerState,
): boolean =>
  resource.managed &&
  isResourceConfirmedDown(resource, state) &&
  !isCausedByMaintenance(findWhyResourceIsDown(resource, state));

/**
 * Whether the reason for a stopped resource is only a placeholder, because the simulation is
 * still running.
 */
export const isAwaitingSimulationResult = ({ kind }: ResourceObstacle): boolean =>
  kind === 'simulationPending';

/** Returns the reason why a resource is unavailable, blocked or failed. */
export function findWhyResourceIsDown(
  resource: PacemakerResource,
  state: PacemakerState,
): ResourceObstacle {
  const { id, active, blocked, starting, cause, outageFailure } = resource;
  const event = findCurrentFailure(resource, state);
  const failure = event && createFailureObstacle(state, id, event.node, event.reason);
  if (starting.length > 0 || cause?.kind === 'soon') {
    // For a resource that is no clone, the restart after a failed monitor is an ordinary start.
    const isRetry = event?.task !== 'monitor' || outageFailure !== undefined;
    if (failure && isRetry) return { ...failure, kind: 'retrying' };
    return starting.length > 0
      ? { kind: 'starting', name: id, nodes: starting }
      : { kind: 'simulationPending' };
  }
  const known =
    (cause?.kind === 'timeout' ? undefined : cause) ??
    failure ??
    (blocked ? findUnmanagedDependentBlockingStop(resource, state) : undefined) ??
    cause;
  if (known?.kind === 'failed' && known.name === id)
    return addWhatForbidsRecovery(known, resource, state);
  if (known) return known;
  if (state.exceededSimulationLimit)
    return { kind: 'simulationLimit', detail: state.exceededSimulationLimit };
  // The simulation takes a former primary for serving until it has stopped, and gives no cause.
  const isChanging =
    state.isSimulationPending || active.some(({ stopping }) => stopping);
  return { kind: isChanging ? 'simulationPending' : 'noNode' };
}

/** Returns the obstacle which states that a resource has failed on a node, and why. */
export const createFailureObstacle = (
  state: PacemakerState,
  name: string,
  node: string,
  detail = findLastFailure(state, name, [node])?.reason ?? '',
): ResourceObstacle => {
  const resource = findResourceById(state, name);
  const isRemoteConnection = resource !== undefined && isRemoteNodeConnection(resource);
  return { kind: 'failed', name, nodes: [node], detail, isRemoteConnection };
};

/** Lists the failure of each instance that has failed, or is restarting. */
export const listInstanceFailures = (
  resource: PacemakerResource,
  state: PacemakerState,
): ResourceObstacle[] =>
  listFailedNodes(resource, state)
    .map((node) => createFailureObstacle(state, resource.id, node))
    .map((obstacle) => addWhatForbidsRecovery(obstacle, resource, state));

/** Adds to a resource's own failure the setting that keeps Pacemaker from recovering it. */
function addWhatForbidsRecovery(
  failure: ResourceObstacle,
  resource: PacemakerResource,
  state: PacemakerState,
): ResourceObstacle {
  const { nodes = [], others = [] } = failure;
  if (others.some(isCausedByMaintenance)) return failure;
  const add = (obstacle: ResourceObstacle) => ({
    ...failure,
    others: [...others, obstacle],
  });
  if (state.maintenance) return add({ kind: 'maintenanceMode' });
  if (resource.unmanagedBy) return add(createUnmanagedResourceObstacle(resource));
  // An unmanaged group is not recovered, even if crm_mon shows its members as managed.
  const parent = state.source?.cib
    .findMetaAttribute(resource.id, 'is-managed')
    .find(({ value }) => isCibFalse(getIfKnown(value)));
  if (parent) return add({ kind: 'unmanaged', name: parent.owner });
  const inMaintenance = nodes.filter(
    (name) => findNodeByName(state, name)?.maintenance,
  );
  if (!resource.managed && inMaintenance.length > 0)
    return add({ kind: 'maintenance', nodes: inMaintenance });
  const task = findCurrentFailure(resource, state)?.task;
  const onFail = task && state.source?.cib.findOnFail(resource.id, task);
  const forbidsRecovery =
    onFail === 'block' ||
    // Pacemaker ignores this policy for a stop.
    (onFail === 'stop' && task !== 'stop') ||
    (onFail === 'fence' && !state.fencingEnabled);
  return forbidsRecovery ? { ...failure, onFail } : failure;
}

/**
 * Returns the operation failure that explains a resource's current state. For a clone that is
 * down, but not blocked, that is the failure of this outage. Otherwise it is the latest one on a
 * node with a failed instance, or else the last failure if no start has followed it.
 */
function findCurrentFailure(
  resource: PacemakerResource,
  state: PacemakerState,
): ResourceFailureEvent | undefined {
  const { id, active, blocked, outageFailure, pastFailures } = resource;
  if (outageFailure && !blocked) return outageFailure;
  const failedNodes = active.filter(({ failed }) => failed).map(({ node }) => node);
  const hasFailedInstance =
    failedNodes.length > 0 && hasCurrentFailure(resource, state);
  const event = hasFailedInstance
    ? findLastFailure(state, id, failedNodes)
    : findLastStartOrFailure(state, id);
  if (event?.kind !== 'failed') return undefined;
  if (!hasFailedInstance && isAmongFailures(event, pastFailures)) return undefined;
  // A refresh erases one node after the other, so a failure can outlast the start that followed it.
  const hasRecovered = state.vanishedInstances?.some(
    ({ resource, wasAvailable, vanishedAt }) =>
      resource === id && wasAvailable && event.time < vanishedAt,
  );
  return hasRecovered ? undefined : event;
}

/** Lists the nodes on which crm_mon shows an instance as failed, as it does until its restart has ended. */
export function listFailedNodes(
  { id, failed, active, starting }: PacemakerResource,
  state: PacemakerState,
): string[] {
  if (!failed) return [];
  const nodes = active.filter((each) => each.failed).map(({ node }) => node);
  const restarting = starting.filter((node) => findLastFailure(state, id, [node]));
  return [...new Set([...nodes, ...restarting])];
}

/**
 * Whether crm_mon shows a resource as failed, and not only because of a past failure. The next
 * operation on a node overwrites the record of a recovery, so crm_mon shows the failure again.
 */
export function hasCurrentFailure(
  resource: PacemakerResource,
  state: PacemakerState,
): boolean {
  const { id, failed, managed, active, pastFailures } = resource;
  // Pacemaker recovers neither of these, so their failures never become past.
  if (!managed || active.some((each) => each.failureIgnored)) return failed;
  const failure = findLastFailure(state, id, listFailedNodes(resource, state));
  return failed && !(failure && isAmongFailures(failure, pastFailures));
}

/**
 * Finds an active, unmanaged resource that must stop before the given one. Pacemaker never
 * stops an unmanaged resource, so it cannot stop the given one either.
 */
export function findUnmanagedDependentBlockingStop(
  resource: PacemakerResource,
  state: PacemakerState,
): ResourceObstacle | undefined {
  const dependents = new Set(listResourcesOrderedAfter(state, resource.id));
  // The loop also visits the entries that it adds.
  for (const dependent of dependents) {
    if (dependent.active.length === 0) continue;
    if (isUnmanaged(dependent)) {
      const cause = createUnmanagedResourceObstacle(dependent);
      return { ...cause, kind: 'unmanagedDependent', detail: resource.id };
    }
    for (const next of listResourcesOrderedAfter(state, dependent.id))
      dependents.add(next);
  }
  return undefined;
}

/**
 * Returns the obstacle which states that a resource is unmanaged. It names the resource, or
 * the enclosing group, clone or bundle, on which the meta attribute is set.
 */
export const createUnmanagedResourceObstacle = ({
  id,
  unmanagedBy,
}: PacemakerResource): ResourceObstacle => ({
  kind: 'unmanaged',
  name: unmanagedBy?.name ?? id,
  isResourceMaintenance: unmanagedBy?.detail === 'maintenance',
});

/**
 * Adds details from crm_mon's status to the simulation's reason why a resource cannot run.
 * These are the agent's exit reason, the nodes that have not joined, and whether the reason
 * applies to another resource that this one waits for.
 */
export function addStatusDetailsToObstacle(
  cause: ResourceObstacle,
  resource: PacemakerResource,
  state: PacemakerState,
): ResourceObstacle {
  const { kind, name = '', nodes = [] } = cause;
  const detail = findDetail(cause, state);
  if (kind === 'offline') {
    const pendingNodes = state.nodes
      .filter((node) => node.pending && nodes.includes(node.name))
      .map((node) => node.name);
    if (pendingNodes.length > 0) return { ...cause, detail, pendingNodes };
  }
  const [subject] = listPrimitivesByOwnOrParentId(state, name);
  if (subject === undefined) return { ...cause, detail };
  const related = [name, detail, subject.group];
  const isOwn = listResourceAndParentIds(resource).some((each) =>
    related.includes(each),
  );
  return {
    ...cause,
    ...(kind === 'ban' &&
      nodes.length === 0 && { nodes: listBannedNodes(subject, state) }),
    detail,
    waitsFor: isOwn ? undefined : name,
    isRemoteConnection: isRemoteNodeConnection(subject),
  };
}

/**
 * Corrects the cause of the resources that wait for a start or promotion in progress. If that
 * node has a past failure, the simulation takes the operation for failed.
 */
export function dropPastCauses(state: PacemakerState): PacemakerState {
  const startingIds = new Set(
    state.resources
      .filter((each) => each.starting.length > 0 && !each.outageFailure)
      .filter((each) => each.failed && !hasCurrentFailure(each, state))
      .map(({ id }) => id),
  );
  const resources = state.resources.map((resource) => {
    const { kind, name = '', others = [] } = resource.cause ?? {};
    const isPast = kind === 'failed' && others.length === 0 && startingIds.has(name);
    return isPast ? { ...resource, cause: { kind: 'soon' as const } } : resource;
  });
  return { ...state, resources };
}

/** Returns the detail of an obstacle. For a failure, that is its result and the agent's exit reason. */
function findDetail(
  { kind, name = '', nodes = [], detail = '' }: ResourceObstacle,
  state: PacemakerState,
): string {
  if (kind !== 'failed' && kind !== 'refused') return detail;
  const failure = findLastFailure(state, name, nodes);
  if (failure || kind === 'failed') return failure?.reason ?? '';
  // crm_mon does not list a probe that returns "not installed" or "invalid parameter" as a
  // failure. Its result is in the operation history, and the helper passes on its exit reason.
  const result = state.failures.find(
    ({ resource, node }) => resource === name && node === nodes[0],
  )?.hardError;
  // The block for a bug report finds an exit reason by the `TASK: RESULT` before it.
  if (detail) return `probe: ${result ?? 'failed'}. ${detail}`;
  return result ? `probe: ${result}` : '';
}

/** Lists the nodes of a ban with `--lifetime`. It is a rule, so the simulation names none. */
const listBannedNodes = (
  resource: PacemakerResource,
  state: PacemakerState,
): string[] =>
  listBans(state, resource)
    .filter(isCommandLineBan)
    .map(({ node }) => node);
