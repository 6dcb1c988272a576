import type { ResourceManagerEvent } from '../../model/service.ts';
import { diagnoseGuestInErrorState } from './recovery.ts';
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

function deriveEvent(
  before: HaGuest,
  guest: HaGuest,
  time: number,
): ResourceManagerEvent | undefined {
  const { id: resource, node, state, failedNodes } = guest;
  if (guest.running && !(before.running && before.node === node))
    return { kind: 'started', time, node, resource };
  const hasEnteredError = state === 'error' && before.state !== 'error';
  const hasFailedToStart = failedNodes.length > before.failedNodes.length;
  if (!hasEnteredError && !hasFailedToStart) return undefined;
  const reason =
    state === 'error'
      ? diagnoseGuestInErrorState(resource).cause
      : 'the guest failed to start';
  return { kind: 'failed', time, node: failedNodes.at(-1) ?? node, resource, reason };
}
