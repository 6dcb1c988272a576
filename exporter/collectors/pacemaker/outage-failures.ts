import {
  findResourceById,
  isAmongFailures,
  listFailures,
  listResourceEvents,
  type ResourceFailureEvent,
} from './lookup.ts';
import {
  isCloned,
  isResourceUnavailable,
  listFailedNodes,
  listInstancesServingClients,
} from './resource-status.ts';
import type { PacemakerResource, PacemakerState } from './state.ts';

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

function listPastFailures(
  resource: PacemakerResource,
  state: PacemakerState,
  previous: PacemakerState,
): ResourceFailureEvent[] {
  const { id, active, busySince, starting } = resource;
  const failures = listFailures(state, id);
  const known = findResourceById(previous, id)?.pastFailures ?? [];
  const serves = !isResourceUnavailable(resource);
  // A failed instance can wait for its recovery for any length of time. But during a
  // switchover, crm_mon can show an old failure of the former primary again.
  const waitingNodes = (busySince ? listInstancesServingClients(resource) : active)
    .filter(({ failed, stopping }) => failed && !stopping)
    .map(({ node }) => node);
  const past = failures.filter((failure) => {
    const { node, time, durationMs = 0 } = failure;
    const isOld = time + durationMs < (busySince ?? Date.now()) - MAX_RETRY_DELAY_MS;
    if (serves && !listFailedNodes(resource, state).includes(node)) return true;
    // An instance also looks recovered between the stop and the start of its restart.
    if (serves && starting.includes(node) && !isOld) return false;
    if (isAmongFailures(failure, known)) return true;
    // A failure that the exporter has not seen before, as after its own start, is judged by its age.
    const isUnseen = !isAmongFailures(failure, listFailures(previous, id));
    return isUnseen && isOld && !waitingNodes.includes(node);
  });
  // Pacemaker's list can be incomplete while a node joins.
  const listedNodes = failures.map(({ node }) => node);
  return [...past, ...known.filter(({ node }) => !listedNodes.includes(node))];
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
