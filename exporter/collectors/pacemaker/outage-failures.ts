import {
  findResourceById,
  isAmongFailures,
  listFailures,
  listResourceEvents,
  type ResourceFailureEvent,
} from './lookup.ts';
import { isCloned, isResourceUnavailable, listFailedNodes } from './resource-status.ts';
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
  const { id, busySince, starting } = resource;
  const failures = listFailures(state, id);
  const failedNodes = listFailedNodes(resource, state);
  const oldBefore = (busySince ?? Date.now()) - MAX_RETRY_DELAY_MS;
  // A failure that the exporter has not seen before, as after its own start, is judged by its age.
  const old = failures
    .filter((each) => !isAmongFailures(each, listFailures(previous, id)))
    // A failed instance can wait for its recovery for any length of time.
    .filter(({ node }) => busySince !== undefined || !failedNodes.includes(node))
    .filter(({ time, durationMs = 0 }) => time + durationMs < oldBefore);
  const known = old.concat(findResourceById(previous, id)?.pastFailures ?? []);
  if (isResourceUnavailable(resource)) return known;
  const recovered = failures.filter(({ node }) => !failedNodes.includes(node));
  // An instance also looks recovered between the stop and the start of its restart.
  const replaced = [...recovered.map(({ node }) => node), ...starting];
  // The others stay, because Pacemaker's list can be incomplete while a node joins.
  return [...recovered, ...known.filter(({ node }) => !replaced.includes(node))];
}

function findOutageFailure(
  resource: PacemakerResource,
  state: PacemakerState,
  previous: PacemakerState,
): ResourceFailureEvent | undefined {
  if (!isResourceUnavailable(resource)) return undefined;
  const { id, pastFailures } = resource;
  // There can have been a primary between two statuses.
  const promotion = listResourceEvents(state, id).find(
    ({ kind }) => kind === 'promoted',
  );
  const failures = listFailures(state, id)
    .filter((each) => !isAmongFailures(each, pastFailures))
    .concat(findResourceById(previous, id)?.outageFailure ?? [])
    .filter(({ time }) => time >= (promotion?.time ?? 0));
  // An agent that hangs in a promotion often fails the demotion that follows, too.
  return failures.find(({ task }) => task === 'promote') ?? failures[0];
}
