import { listModeChange } from '../../model/operator-event.ts';
import type { ObservedChange, ResourceManagerEvent } from '../../model/service.ts';
import { isGuestRequestedToRun } from './queries.ts';
import { GUEST_IN_ERROR_STATE } from './recovery.ts';
import type { HaGuest, ProxmoxState } from './state.ts';

type Snapshot = Pick<ProxmoxState, 'guests' | 'timestampMs'>;

/**
 * Lists the guest starts and failures between two snapshots. They have to be derived,
 * because the HA manager keeps no history.
 */
export function deriveGuestEvents(
  previous: Snapshot | undefined,
  current: Snapshot,
): readonly ResourceManagerEvent[] {
  if (previous === undefined || current.guests === previous.guests) return [];
  const previousById = new Map(previous.guests.map((guest) => [guest.id, guest]));
  return current.guests.flatMap((guest) => {
    const before = previousById.get(guest.id);
    return (before && deriveEvent(before, guest, current.timestampMs)) ?? [];
  });
}

/** Lists the changes of maintenance mode, and the guests that went down on an online node. */
export function listStatusChanges(
  previous: ProxmoxState,
  current: ProxmoxState,
  time: number,
): ObservedChange[] {
  const modeChanges = current.nodes.flatMap(({ name: node, state }) => {
    const before = previous.nodes.find(({ name }) => name === node)?.state;
    // A node in maintenance mode passes through other states while it reboots.
    const isSwitch = [before, state].every(
      (each) => each === 'online' || each === 'maintenance',
    );
    const [wasOn, isOn] = [before === 'maintenance', state === 'maintenance'];
    return isSwitch ? listModeChange('maintenance', wasOn, isOn, { time, node }) : [];
  });
  if (current.guests === previous.guests) return modeChanges;
  const previousById = new Map(previous.guests.map((guest) => [guest.id, guest]));
  const outages = current.guests
    .filter(
      (guest) =>
        previousById.get(guest.id)?.running &&
        previousById.get(guest.id)?.node === guest.node &&
        !guest.running &&
        // In the other states, the HA manager is moving the guest, or its node has failed.
        (guest.state === 'started' || guest.state === 'freeze') &&
        isGuestRequestedToRun(guest) &&
        current.nodes.some(({ name, online }) => name === guest.node && online),
    )
    .map(
      ({ id: resource, node }): ObservedChange => ({
        kind: 'unavailable',
        time,
        resource,
        node,
      }),
    );
  return [...modeChanges, ...outages];
}

function deriveEvent(
  before: HaGuest,
  guest: HaGuest,
  time: number,
): ResourceManagerEvent | undefined {
  const { id: resource, node, state, failedNodes } = guest;
  if (guest.running && !(before.running && before.node === node))
    return { kind: 'started', time, node, resource, service: resource };
  const hasEnteredError = state === 'error' && before.state !== 'error';
  const hasFailedToStart = failedNodes.length > before.failedNodes.length;
  if (!hasEnteredError && !hasFailedToStart) return undefined;
  const reason =
    state === 'error' ? GUEST_IN_ERROR_STATE.cause : 'the guest failed to start';
  return { kind: 'failed', time, node: failedNodes.at(-1) ?? node, resource, reason };
}
