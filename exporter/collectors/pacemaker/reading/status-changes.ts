import { listModeChange, type OperatorEvent } from '../../../model/operator-event.ts';
import type { ObservedChange } from '../../../model/service.ts';
import {
  findLastStartOrFailure,
  findNodeByName,
  listResourceEvents,
} from '../lookup.ts';
import {
  findWhyResourceIsDown,
  isFenceDevice,
  isUnableToRun,
  listInstancesServingClients,
} from '../resource-status.ts';
import type { PacemakerNode, PacemakerResource, PacemakerState } from '../state.ts';

/** crm_mon can report a change twenty seconds late. */
const MAX_STATUS_DELAY_MS = 30_000;

/** Finds the changes of which Pacemaker keeps no record, by comparing consecutive statuses. */
export class StatusChangeDetector {
  #previous: PacemakerState | undefined;
  /** The IDs of the resources that have failed or were found to be down, and are not back. */
  readonly #downIds = new Set<string>();
  /** Since when each resource has been down for no known cause, until that is recorded. */
  #unexplainedSince = new Map<string, number>();

  /** Takes the next status, or undefined for a gap, after which a change cannot be dated. */
  update(state: PacemakerState | undefined, time: number): ObservedChange[] {
    const previous = this.#previous;
    this.#previous = state;
    if (state === previous) return this.#takeLastingOutages(time);
    const earlier = this.#unexplainedSince;
    this.#unexplainedSince = new Map();
    if (state === undefined) return [];
    const changes = state.resources
      .flatMap((resource) =>
        this.#detectAvailabilityChange(
          resource,
          previous,
          state,
          time,
          earlier.get(resource.id),
        ),
      )
      .concat(this.#takeLastingOutages(time));
    if (previous === undefined) return changes;
    return [
      ...listModeChange('maintenance', previous.maintenance, state.maintenance, {
        time,
      }),
      ...state.nodes.flatMap((node) => {
        const before = findNodeByName(previous, node.name);
        return before ? listOperatorActions(before, node, time) : [];
      }),
      ...changes,
    ];
  }

  #detectAvailabilityChange(
    resource: PacemakerResource,
    previous: PacemakerState | undefined,
    state: PacemakerState,
    time: number,
    unexplainedSince: number | undefined,
  ): ObservedChange[] {
    const { id, clone, promotable, disabledBy } = resource;
    if (isFenceDevice(resource) || (clone && !promotable)) return [];
    const instances = listInstancesServingClients(resource);
    const node = instances.find(({ failed }) => !failed)?.node;
    if (node !== undefined) {
      const isBack =
        this.#downIds.delete(id) && previous && !hasNewStart(id, previous, state);
      return isBack ? [{ kind: 'available', time, resource: id, node }] : [];
    }
    // It can have run between two statuses.
    if (previous && hasNewStart(id, previous, state)) this.#downIds.delete(id);
    if (this.#downIds.has(id)) return [];
    const failedAt =
      instances.length === 0 ? findUnlistedFailure(resource, state, time) : undefined;
    // A failed instance has an event already.
    const isDown =
      failedAt !== undefined ||
      (instances.length === 0 && !disabledBy && isUnableToRun(resource, state));
    // The simulation can read the CIB after a start that crm_mon has yet to report. It then finds
    // neither a start nor a cause.
    if (
      isDown &&
      failedAt === undefined &&
      findWhyResourceIsDown(resource, state).kind === 'noNode'
    ) {
      this.#unexplainedSince.set(id, unexplainedSince ?? time);
      return [];
    }
    if (isDown || instances.length > 0) this.#downIds.add(id);
    return isDown
      ? [{ kind: 'unavailable', time: failedAt ?? time, resource: id, node: '' }]
      : [];
  }

  /** Returns the outages without a cause that a late status can no longer explain. */
  #takeLastingOutages(now: number): ObservedChange[] {
    const changes: ObservedChange[] = [];
    for (const [resource, time] of this.#unexplainedSince) {
      if (now - time < MAX_STATUS_DELAY_MS) continue;
      this.#unexplainedSince.delete(resource);
      this.#downIds.add(resource);
      changes.push({ kind: 'unavailable', time, resource, node: '' });
    }
    return changes;
  }
}

/**
 * Returns when a monitor has just found an unmanaged resource stopped. Pacemaker counts that as
 * a failure, but does not list it.
 */
function findUnlistedFailure(
  { id, managed }: PacemakerResource,
  state: PacemakerState,
  now: number,
): number | undefined {
  if (managed) return undefined;
  const since = Math.max(
    now - MAX_STATUS_DELAY_MS,
    findLastStartOrFailure(state, id)?.time ?? -Infinity,
  );
  return state.failures.find(
    ({ resource, lastFailureAt = 0 }) =>
      resource === id && lastFailureAt > since && lastFailureAt <= now,
  )?.lastFailureAt;
}

function hasNewStart(
  id: string,
  previous: PacemakerState,
  state: PacemakerState,
): boolean {
  const known = listResourceEvents(previous, id);
  return listResourceEvents(state, id).some(
    (event) =>
      (event.kind === 'started' || event.kind === 'promoted') &&
      !known.some(({ kind, time }) => kind === event.kind && time === event.time),
  );
}

function listOperatorActions(
  before: PacemakerNode,
  after: PacemakerNode,
  time: number,
): OperatorEvent[] {
  const details = { time, node: after.name };
  const actions: OperatorEvent[] = [];
  if (after.shutdown && !before.shutdown && before.online)
    actions.push({ kind: 'operator', action: 'shutdownRequested', ...details });
  // A mode that was set until the next reboot ends by itself when the node leaves.
  if (before.online !== after.online) return actions;
  // Pacemaker also shows a node in standby while it joins or leaves, and after `on-fail=standby`.
  if (
    ![before, after].some((node) => node.pending || node.shutdown || node.standbyOnFail)
  )
    actions.push(...listModeChange('standby', before.standby, after.standby, details));
  return actions.concat(
    listModeChange('maintenance', before.maintenance, after.maintenance, details),
  );
}
