import type { FailoverBlocker } from '../../../model/service.ts';
import {
  explainObstacleWithNextStep,
  isPinningConstraint,
  needsOperator,
  type ResourceObstacle,
} from '../causes.ts';
import type { ObstaclesByResourceId } from '../parse/simulation.ts';
import {
  addStatusDetailsToObstacle,
  createUnmanagedResourceObstacle,
  isFenceDevice,
  isInstanceUnrecoverable,
  listInstancesServingClients,
} from '../resource-status.ts';
import type { PacemakerResource, PacemakerState, ResourceInstance } from '../state.ts';
import { findFencingObstacle, isCertain } from './fencing.ts';

/** The result of simulating the failure of one node. */
export interface NodeFailureSimulationResult {
  /** The name of the node that fails. */
  readonly node: string;
  /** Why resources would not start on the remaining nodes. */
  readonly causes: ObstaclesByResourceId;
  /** The remaining nodes would keep quorum. Undefined if that is unknown. */
  readonly quorate: boolean | undefined;
}

/**
 * Lists the resources that are active on a node. Fence devices are left out, because
 * Pacemaker can use them without running them.
 */
export const listResourcesOnNode = (
  { resources }: PacemakerState,
  nodeName: string,
): PacemakerResource[] =>
  resources.filter(
    (each) => !isFenceDevice(each) && each.active.some(({ node }) => node === nodeName),
  );

/** Lists the IDs of the resources that serve clients from this node, and from no other. */
export const listResourceIdsServedOnlyByNode = (
  { resources }: PacemakerState,
  nodeName: string,
): string[] =>
  resources
    .filter((resource) => {
      const serving = listInstancesServingClients(resource);
      return serving.length > 0 && serving.every(({ node }) => node === nodeName);
    })
    .map(({ id }) => id);

/**
 * Lists the active instances on other nodes that could do the work of the one on `nodeName`. If
 * that one is promoted, they must be promoted too. A globally unique clone has none.
 */
function listEquivalentInstances(
  { active, isUnique }: PacemakerResource,
  nodeName: string,
): ResourceInstance[] {
  if (isUnique) return [];
  const isPromotedHere = active.some(
    ({ node, promoted }) => node === nodeName && promoted,
  );
  return active.filter(
    ({ node, promoted }) => node !== nodeName && (promoted || !isPromotedHere),
  );
}

/** Whether a working instance on another node does the work of the one on `nodeName`. */
export const isResourceServedByOtherNode = (
  resource: PacemakerResource,
  nodeName: string,
): boolean =>
  listEquivalentInstances(resource, nodeName).some(
    (instance) => !isInstanceUnrecoverable(resource, instance),
  );

/**
 * Lists why the resources on a node could not fail over if that node failed, according to
 * `simulation`. Resources with the same reason share one entry.
 */
export function findFailoverBlockers(
  state: PacemakerState,
  simulation: NodeFailureSimulationResult,
): FailoverBlocker[] {
  const fencingObstacle = findFencingObstacle(
    simulation.node,
    state,
    simulation.causes,
  );
  const doubt: ResourceObstacle | undefined =
    simulation.quorate === undefined && state.noQuorumPolicy !== 'ignore'
      ? { kind: 'quorumUnknown' }
      : undefined;
  const blockers = new Map<string, FailoverBlocker & { resources: string[] }>();
  for (const resource of listResourcesOnNode(state, simulation.node)) {
    const cause =
      findFailoverCause(resource, state, simulation, fencingObstacle) ?? doubt;
    if (cause === undefined) continue;
    const { text, command } = explainObstacleWithNextStep(cause);
    const resources = blockers.get(text)?.resources ?? [];
    resources.push(resource.id);
    blockers.set(text, {
      resources,
      cause: text,
      command,
      fenceDevice: cause.device,
      isIntentional: (isPinningConstraint(cause) && !cause.device) || undefined,
      isCauseUnknown:
        cause === doubt || (cause.kind === 'timeout' && !cause.device) || undefined,
      isQuorumUnknown: cause === doubt || undefined,
      mayPass: !needsOperator(cause) || undefined,
    });
  }
  return [...blockers.values()];
}

/**
 * Returns the reason why a resource could not fail over from the failed node, or undefined if
 * it could. It checks quorum and fencing in addition to the simulation's result, because the
 * simulation assumes that both work.
 */
function findFailoverCause(
  resource: PacemakerResource,
  state: PacemakerState,
  { node: failedNode, causes, quorate }: NodeFailureSimulationResult,
  fencingObstacle: ResourceObstacle | undefined,
): ResourceObstacle | undefined {
  if (state.nodes.length === 1) return { kind: 'onlyNode' };
  const lacksQuorum = quorate === false && state.noQuorumPolicy !== 'ignore';
  const cause = causes.get(resource.id);
  // A clone has a cause if it depends on a resource that runs only on the failed node.
  if (isResourceServedByOtherNode(resource, failedNode) && !cause)
    return lacksQuorum && state.noQuorumPolicy !== 'freeze'
      ? { kind: 'quorumAfterFailure' }
      : undefined;
  const cannotFence = fencingObstacle && takesPrecedence(fencingObstacle, cause);
  if (lacksQuorum) {
    const peers = state.nodes.filter(({ name }) => name !== failedNode);
    const hasPeer = peers.some(({ online }) => online);
    // With all nodes online, the steps for a manual reboot accept the missing vote.
    if (cannotFence && hasPeer && peers.every(({ online }) => online))
      return fencingObstacle;
    return { kind: hasPeer ? 'quorumAfterFailure' : 'noOtherNode' };
  }
  if (cannotFence) return fencingObstacle;
  if (cause?.kind === 'maintenance' && cause.name === failedNode)
    return { kind: 'hostMaintenance', name: failedNode };
  // After a takeover by hand, the scheduler takes the old primary for a promoted instance.
  if (!cause && resource.promotable && resource.unmanagedBy)
    return createUnmanagedResourceObstacle(resource);
  if (cause) return addStatusDetailsToObstacle(cause, resource, state);
  // The simulation has relied on these instances, but none of them works.
  const nodes = listEquivalentInstances(resource, failedNode).map(({ node }) => node);
  if (nodes.length === 0) return undefined;
  const failure: ResourceObstacle = { kind: 'failed', name: resource.id, nodes };
  return addStatusDetailsToObstacle(failure, resource, state);
}

/**
 * Whether an obstacle to fencing should be reported instead of the resource's own obstacle,
 * `ownCause`. It should not if it is uncertain, or if the same obstacle, such as a node in
 * standby, also stops the resource itself and is not a constraint that pins it.
 */
const takesPrecedence = (
  { kind, name }: ResourceObstacle,
  ownCause: ResourceObstacle | undefined,
): boolean =>
  isCertain({ kind }) &&
  (kind !== ownCause?.kind || name !== ownCause.name || isPinningConstraint(ownCause));
