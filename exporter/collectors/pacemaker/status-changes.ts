import { listModeChange, type OperatorEvent } from '../../model/operator-event.ts';
import type { ObservedChange } from '../../model/service.ts';
import { findNodeByName, findResourceById, listResourceEvents } from './lookup.ts';
import { isFenceDevice, listInstancesServingClients } from './resource-status.ts';
import type { PacemakerNode, PacemakerResource, PacemakerState } from './state.ts';

/** Lists the changes between two consecutive statuses of which Pacemaker keeps no record. */
export function listStatusChanges(
  previous: PacemakerState,
  state: PacemakerState,
  time: number,
): ObservedChange[] {
  return [
    ...listModeChange('maintenance', previous.maintenance, state.maintenance, { time }),
    ...state.nodes.flatMap((node) => {
      const before = findNodeByName(previous, node.name);
      return before ? listOperatorActions(before, node, time) : [];
    }),
    ...state.resources.flatMap((resource) =>
      listAvailabilityChange(resource, previous, state, time),
    ),
  ];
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
  if (!before.standbyOnFail && !after.standbyOnFail)
    actions.push(...listModeChange('standby', before.standby, after.standby, details));
  return actions.concat(
    listModeChange('maintenance', before.maintenance, after.maintenance, details),
  );
}

/**
 * Returns an event if a resource has stopped or begun to serve clients, and no operation says
 * when. That happens if a probe finds the change, or if a failed monitor succeeds again.
 */
function listAvailabilityChange(
  resource: PacemakerResource,
  previous: PacemakerState,
  state: PacemakerState,
  time: number,
): ObservedChange[] {
  const { id, clone, promotable } = resource;
  const before = findResourceById(previous, id);
  if (!before || isFenceDevice(resource) || (clone && !promotable)) return [];
  const [oldNode, newNode] = [findServingNode(before), findServingNode(resource)];
  const node = newNode ?? oldNode;
  if (node === undefined || (oldNode !== undefined && newNode !== undefined)) return [];
  const kinds = newNode ? ['started', 'promoted'] : ['stopped', 'demoted', 'failed'];
  const known = listResourceEvents(previous, id);
  const hasNewOperation = listResourceEvents(state, id).some(
    (event) =>
      kinds.includes(event.kind) &&
      !known.some(({ kind, time }) => kind === event.kind && time === event.time),
  );
  // The departure of a node dates the end of its resources.
  if (hasNewOperation || !findNodeByName(state, node)?.online) return [];
  return [{ kind: newNode ? 'available' : 'unavailable', time, resource: id, node }];
}

const findServingNode = (resource: PacemakerResource): string | undefined =>
  listInstancesServingClients(resource).find(({ failed }) => !failed)?.node;
