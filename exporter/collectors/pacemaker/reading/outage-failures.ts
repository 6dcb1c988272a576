import {
  findNodeByName,
  findResourceById,
  isAmongFailures,
  isCommandLineBan,
  listBans,
  listFailures,
  listResourceEvents,
} from '../lookup.ts';
import {
  isCloned,
  isResourceUnavailable,
  listFailedNodes,
  listInstancesServingClients,
} from '../resource-status.ts';
import type {
  FailureStage,
  PacemakerResource,
  PacemakerState,
  PastFailure,
  ResourceFailureEvent,
} from '../state.ts';

/** How long Pacemaker can need after a failure to begin the next step of its recovery. */
const MAX_RETRY_DELAY_MS = 5 * 60_000;

/**
 * Returns the Pacemaker status with `pastFailures` and `outageFailure` set on its clones and
 * bundles. One status cannot tell whether a failure belongs to the current outage: Pacemaker
 * lists it until a cleanup, but forgets the recovery at the next operation on that node.
 */
export function assignFailuresToOutages(
  state: PacemakerState,
  previous: PacemakerState = { ...state, resources: [], events: [] },
): PacemakerState {
  const resources = state.resources.map((resource) => {
    if (!isCloned(resource)) return resource;
    const pastFailures = listPastFailures(resource, state, previous);
    const assigned = { ...resource, pastFailures };
    return { ...assigned, outageFailure: findOutageFailure(assigned, state, previous) };
  });
  return { ...state, resources };
}

/** Lists the failures after which a resource has served, while the instance was not failed. */
function listPastFailures(
  resource: PacemakerResource,
  state: PacemakerState,
  previous: PacemakerState,
): PastFailure[] {
  const failures = listFailures(state, resource.id);
  const previouslyPast = findResourceById(previous, resource.id)?.pastFailures ?? [];
  const past = failures.flatMap((failure) => {
    const earlier = previouslyPast.find((each) => isAmongFailures(each, [failure]));
    const isNew = !isAmongFailures(failure, listFailures(previous, resource.id));
    const stage =
      isNew && seemsPast(failure, resource)
        ? 'recovered'
        : advanceStage(earlier?.stage ?? 'current', failure.node, resource, state);
    return stage === 'current' ? [] : { ...failure, stage };
  });
  // Pacemaker's list can be incomplete while a node joins.
  const listedNodes = failures.map(({ node }) => node);
  return [...past, ...previouslyPast.filter(({ node }) => !listedNodes.includes(node))];
}

/** Returns the stage that a failure on a node has reached with this status. */
function advanceStage(
  stage: FailureStage,
  node: string,
  resource: PacemakerResource,
  state: PacemakerState,
): FailureStage {
  // An outage revives no failure, and ends none.
  if (stage === 'recovered' || isResourceUnavailable(resource)) return stage;
  if (listFailedNodes(resource, state).includes(node)) return 'current';
  if (resource.active.some((each) => each.node === node)) return 'recovered';
  // The next start is then planned, and no retry. A restarted exporter may have missed the recovery.
  return isKeptOffByOperator(resource, node, state) ? 'recovered' : 'dormant';
}

/** Whether the operator has put a node in standby, or has banned the resource from it. */
function isKeptOffByOperator(
  resource: PacemakerResource,
  nodeName: string,
  state: PacemakerState,
): boolean {
  const node = findNodeByName(state, nodeName);
  if (node?.standby && !node.standbyOnFail) return true;
  return listBans(state, resource).some(
    (ban) => ban.node === nodeName && !ban.promotedOnly && isCommandLineBan(ban),
  );
}

/** Judges a failure that the exporter sees for the first time, as after its own start, by its age. */
function seemsPast(
  failure: ResourceFailureEvent,
  resource: PacemakerResource,
): boolean {
  const { node, time, durationMs = 0 } = failure;
  const { active, busySince } = resource;
  // During a promotion, a failed replica can be the former primary with an old failure.
  const instances = busySince ? listInstancesServingClients(resource) : active;
  // A failed instance can wait for its stop for any length of time.
  if (instances.some((each) => each.node === node && each.failed && !each.stopping))
    return false;
  return time + durationMs < (busySince ?? Date.now()) - MAX_RETRY_DELAY_MS;
}

function findOutageFailure(
  resource: PacemakerResource,
  state: PacemakerState,
  previous: PacemakerState,
): ResourceFailureEvent | undefined {
  if (!isResourceUnavailable(resource)) return undefined;
  const { id, pastFailures } = resource;
  const events = listResourceEvents(state, id);
  // There can have been a primary between two statuses.
  const promotion = events.find(({ kind }) => kind === 'promoted');
  const failures = listFailures(state, id)
    .filter((each) => !isAmongFailures(each, pastFailures))
    .concat(findResourceById(previous, id)?.outageFailure ?? [])
    .filter(({ time }) => time >= (promotion?.time ?? 0));
  // An agent that hangs in a promotion often fails the demotion that follows, too.
  return failures.find(({ task }) => task === 'promote') ?? failures[0];
}
