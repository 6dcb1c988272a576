import { memoizeByObjectIdentity } from '../../../util/memoize.ts';
import { formatList } from '../../../util/text.ts';
import type { ResourceObstacle } from '../causes.ts';
import {
  findLastFailure,
  findResourceById,
  isAmongFailures,
  listFailures,
  listPrimitivesByOwnOrParentId,
  listResourcesColocatedWith,
  listResourcesOrderedAfter,
} from '../lookup.ts';
import {
  createFailureObstacle,
  findWhyResourceIsDown,
  hasCurrentFailure,
  isCloned,
  isWantedButNotServing,
  listFailedNodes,
  listInstanceFailures,
  listInstancesServingClients,
} from '../resource-status.ts';
import type { PacemakerResource, PacemakerState } from '../state.ts';

/** The nodes on which a plain clone keeps failing, by resource ID. */
export type CrashLoops = ReadonlyMap<string, readonly string[]>;

/**
 * For how long an instance that has failed repeatedly counts as not working. It is not longer than
 * the delay of PacemakerResourceDown, so an instance that has recovered for good causes no page.
 */
const CRASH_LOOP_MS = 120_000;

/** Finds the instances of plain clones that have failed more than once, and recently. */
export function findCrashLoops(state: PacemakerState, nowMs: number): CrashLoops {
  const loops = new Map<string, string[]>();
  for (const { resource: id, node, count, lastFailureAt } of state.failures) {
    const resource = count > 1 ? findResourceById(state, id) : undefined;
    if (!resource?.failed || resource.promotable || !isCloned(resource)) continue;
    const failedAt = lastFailureAt ?? findLastFailure(state, id, [node])?.time ?? 0;
    if (nowMs - failedAt < CRASH_LOOP_MS) loops.getOrInsert(id, []).push(node);
  }
  return loops;
}

/** A failed instance of a clone that affects the clients, although an instance runs on another node. */
interface HarmfulFailure {
  readonly failure: ResourceObstacle | undefined;
  /** Why it affects them, as a clause. */
  readonly effect: string;
}

/** Finds a failure that affects the clients. Undefined if the clone serves its clients. */
export function findHarmfulFailure(
  clone: PacemakerResource,
  state: PacemakerState,
  crashLoops: CrashLoops,
): HarmfulFailure | undefined {
  const effect = findWhyClientsAreAffected(clone, state, crashLoops);
  return effect === undefined
    ? findStrandingStop(clone, state)
    : { failure: listInstanceFailures(clone, state)[0], effect };
}

const describeStranded = ({ id }: PacemakerResource): string =>
  `${id} is colocated with the failed instance`;

/**
 * Finds an instance that was stopped after a failure, below a resource that cannot run without it.
 * crm_mon does not show it as failed, and its start can wait for any slow operation.
 */
function findStrandingStop(
  clone: PacemakerResource,
  state: PacemakerState,
): HarmfulFailure | undefined {
  const recovered = clone.pastFailures?.filter(({ stage }) => stage === 'recovered');
  for (const failure of listFailures(state, clone.id)) {
    const { node } = failure;
    if (clone.active.some((each) => each.node === node)) continue;
    if (isAmongFailures(failure, recovered)) continue;
    const stranded = listBoundResources(clone, state).find((each) =>
      isTiedToNodes(each, [node]),
    );
    if (stranded)
      return {
        failure: createFailureObstacle(state, clone.id, node),
        effect: describeStranded(stranded),
      };
  }
  return undefined;
}

/** Lists the resources that may run only on a node with an instance of a clone. */
function listBoundResources(
  { id, disabled }: PacemakerResource,
  state: PacemakerState,
): PacemakerResource[] {
  // A colocation with a cloned group does not need its disabled members.
  if (disabled) return [];
  return listResourcesColocatedWith(state, id).filter(({ dependencies }) =>
    dependencies.some(
      ({ resource, colocated, byAttribute }) =>
        resource === id && colocated && !byAttribute,
    ),
  );
}

/** A resource that runs on a node without the instance that it needs there. */
interface MissingInstance {
  readonly dependent: string;
  readonly node: string;
  /** What Pacemaker is doing meanwhile. */
  readonly cause: ResourceObstacle;
}

/**
 * Finds an instance that is starting, stopping or waiting for its start below a resource that needs
 * it. No failure has to be on record: without an order constraint, an address does not wait.
 */
export function findMissingInstance(
  clone: PacemakerResource,
  state: PacemakerState,
): MissingInstance | undefined {
  const isMissingOn = (name: string): boolean =>
    !clone.active.some(({ node, stopping }) => node === name && !stopping);
  for (const dependent of listBoundResources(clone, state)) {
    const nodes = listInstancesServingClients(dependent)
      .map(({ node }) => node)
      .filter(isMissingOn);
    const [node] = nodes;
    if (node === undefined || !isTiedToNodes(dependent, nodes)) continue;
    const cause = findOperationInProgress(clone, node, state);
    if (cause && dependent.managed && !isGroupStopping(dependent, state))
      return { dependent: dependent.id, node, cause };
  }
  return undefined;
}

/** Whether a resource or a member of its group is stopping, which its own service reports. */
const isGroupStopping = (
  { id, group }: PacemakerResource,
  state: PacemakerState,
): boolean => listPrimitivesByOwnOrParentId(state, group ?? id).some(isStopping);

const isStopping = ({ active }: PacemakerResource): boolean =>
  active.some(({ stopping }) => stopping);

/** Returns the operation of the instance on a node, or else says that another one can delay it. */
function findOperationInProgress(
  { id: name, starting, active }: PacemakerResource,
  node: string,
  state: PacemakerState,
): ResourceObstacle | undefined {
  if (starting.includes(node)) return { kind: 'starting', name, nodes: [node] };
  if (active.some((each) => each.node === node))
    return { kind: 'stopping', name, nodes: [node] };
  return isInTransition(state) ? { kind: 'soon' } : undefined;
}

const isInTransition = memoizeByObjectIdentity(({ resources }: PacemakerState) =>
  resources.some((each) => each.starting.length > 0 || isStopping(each)),
);

/** Says why an instance that crm_mon shows as failed affects the clients. */
function findWhyClientsAreAffected(
  clone: PacemakerResource,
  state: PacemakerState,
  crashLoops: CrashLoops,
): string | undefined {
  // During a planned start, crm_mon shows a past failure again, and dependents wait as usual.
  if (!hasCurrentFailure(clone, state)) return undefined;
  const failedNodes = listFailedNodes(clone, state);
  if (failedNodes.length === 0) return undefined;

  const others = listInstancesServingClients(clone)
    .filter(({ node, stopping }) => !stopping && !failedNodes.includes(node))
    .map(({ node }) => node);
  const looping = crashLoops.get(clone.id);
  if (looping && others.every((node) => looping.includes(node)))
    return `it keeps failing on ${formatList(others)}`;

  const colocated = listResourcesColocatedWith(state, clone.id);
  const stranded = colocated.find((each) => isTiedToNodes(each, failedNodes));
  if (stranded) return describeStranded(stranded);

  const mandatory = colocated.filter(({ dependencies }) =>
    dependencies.some(({ resource }) => resource === clone.id),
  );
  const waiting = [...listResourcesOrderedAfter(state, clone.id), ...mandatory].find(
    (each) => isWaitingFor(each, clone, state),
  );
  return waiting && `${waiting.id} waits for its recovery`;
}

/** Whether a resource serves clients from one of the nodes, and no instance of it can stand in. */
function isTiedToNodes(resource: PacemakerResource, nodes: readonly string[]): boolean {
  const serving = listInstancesServingClients(resource);
  const affected = serving.filter(({ node }) => nodes.includes(node));
  return (
    // Pacemaker does not stop an unmanaged resource.
    !(resource.disabled && resource.managed) &&
    affected.length > 0 &&
    (resource.isUnique === true || affected.length === serving.length)
  );
}

/** Whether a resource that depends on a clone is down, and has no reason of its own. */
function isWaitingFor(
  dependent: PacemakerResource,
  clone: PacemakerResource,
  state: PacemakerState,
): boolean {
  if (!isWantedButNotServing(dependent)) return false;
  const { kind, name } = findWhyResourceIsDown(dependent, state);
  return kind === 'simulationPending' || (kind === 'failed' && name === clone.id);
}
