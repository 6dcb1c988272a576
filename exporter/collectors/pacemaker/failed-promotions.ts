import {
  findResourceById,
  listResourceEvents,
  type ResourceFailureEvent,
} from './lookup.ts';
import {
  hasCurrentFailure,
  isPastFailure,
  isResourceUnavailable,
} from './resource-status.ts';
import type { PacemakerResource, PacemakerState } from './state.ts';

/** How long Pacemaker can need to restart an instance and begin the next promotion. */
const MAX_RETRY_DELAY_MS = 5 * 60_000;

/**
 * Returns the Pacemaker status with `failedPromotion` and `pastFailures` set on its promotable
 * resources. One status cannot tell whether a failure belongs to the current outage: Pacemaker
 * lists it until a cleanup, but forgets a later promotion when that node is demoted or fenced.
 */
export function assignFailuresToOutages(
  state: PacemakerState,
  previous: PacemakerState | undefined,
): PacemakerState {
  const resources = state.resources.map((resource) => {
    if (!resource.promotable) return resource;
    const before = previous && findResourceById(previous, resource.id);
    const pastFailures = listPastFailures(resource, before, state);
    const assigned = { ...resource, pastFailures };
    return {
      ...assigned,
      failedPromotion: findFailedPromotion(assigned, before, state),
    };
  });
  return { ...state, resources: dropPastCauses(resources, state) };
}

const listFailures = (state: PacemakerState, id: string): ResourceFailureEvent[] =>
  listResourceEvents(state, id).filter((event) => event.kind === 'failed');

function listPastFailures(
  resource: PacemakerResource,
  before: PacemakerResource | undefined,
  state: PacemakerState,
): readonly ResourceFailureEvent[] {
  const failures = listFailures(state, resource.id);
  const known =
    before?.pastFailures ?? failures.filter((each) => isOldPromotion(each, resource));
  if (isResourceUnavailable(resource)) return known;
  const recovered = failures.filter(({ node }) => !hasFailedInstance(resource, node));
  // The list of failures can be incomplete for a moment, while a node joins.
  const others = known.filter(
    ({ node }) => !recovered.some((each) => each.node === node),
  );
  return [...recovered, ...others];
}

const hasFailedInstance = ({ active }: PacemakerResource, node: string): boolean =>
  active.some((each) => each.node === node && each.failed);

/** Judges a failure in the exporter's first status, which shows little more than its age. */
function isOldPromotion(
  { task, node, time, durationMs = 0 }: ResourceFailureEvent,
  resource: PacemakerResource,
): boolean {
  const { promotingSince } = resource;
  if (task !== 'promote') return false;
  // Beside a working primary, a replica that Pacemaker leaves alone has recovered.
  const isRecovering =
    isResourceUnavailable(resource) ||
    resource.active.some(
      (each) => each.node === node && (each.stopping || each.promoted),
    );
  if (promotingSince === undefined && hasFailedInstance(resource, node) && isRecovering)
    return false;
  return (promotingSince ?? Date.now()) - (time + durationMs) > MAX_RETRY_DELAY_MS;
}

function findFailedPromotion(
  resource: PacemakerResource,
  before: PacemakerResource | undefined,
  state: PacemakerState,
): ResourceFailureEvent | undefined {
  if (!isResourceUnavailable(resource)) return undefined;
  // If the demotion that follows fails too, crm_mon lists only that failure.
  const latest =
    listFailures(state, resource.id).find(
      (each) => each.task === 'promote' && !isPastFailure(each, resource),
    ) ?? before?.failedPromotion;
  // There can have been a primary between two statuses.
  const hasSucceeded = listResourceEvents(state, resource.id).some(
    ({ kind, time }) => kind === 'promoted' && latest && time > latest.time,
  );
  return hasSucceeded ? undefined : latest;
}

/**
 * Corrects the cause of the resources that wait for a promotion in progress. If that node has a
 * past failure, the simulation takes the promotion for failed.
 */
function dropPastCauses(
  resources: readonly PacemakerResource[],
  state: PacemakerState,
): PacemakerResource[] {
  const promotingIds = new Set(
    resources
      .filter((each) => each.promotingSince !== undefined && !each.failedPromotion)
      .filter((each) => each.failed && !hasCurrentFailure(each, state))
      .map(({ id }) => id),
  );
  return resources.map((resource) => {
    const { kind, name = '', others = [] } = resource.cause ?? {};
    const isPast = kind === 'failed' && others.length === 0 && promotingIds.has(name);
    return isPast ? { ...resource, cause: { kind: 'soon' } } : resource;
  });
}
