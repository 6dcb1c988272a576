import type { ServiceEvent } from '../../model/service.ts';
import { diagnoseErrorState } from './recovery.ts';
import type { Guest, ProxmoxState } from './state.ts';

type Snapshot = Pick<ProxmoxState, 'guests' | 'timestampMs'>;

/**
 * Lists the guest starts and failures between two snapshots. They have to be derived,
 * because the HA manager keeps no history.
 */
export function deriveGuestEvents(
  previous: Snapshot | undefined,
  current: Snapshot,
): readonly ServiceEvent[] {
  if (previous === undefined || current.guests === previous.guests) return [];
  const previousById = new Map(previous.guests.map((guest) => [guest.id, guest]));
  return current.guests.flatMap((guest) => {
    const before = previousById.get(guest.id);
    return (before && deriveEvent(before, guest, current.timestampMs)) ?? [];
  });
}

function deriveEvent(
  before: Guest,
  guest: Guest,
  time: number,
): ServiceEvent | undefined {
  const { id: resource, node, state, failedNodes } = guest;
  if (guest.running && !(before.running && before.node === node))
    return { kind: 'started', time, node, resource };
  const hasEnteredError = state === 'error' && before.state !== 'error';
  const hasFailedToStart = failedNodes.length > before.failedNodes.length;
  if (!hasEnteredError && !hasFailedToStart) return undefined;
  const reason =
    state === 'error'
      ? diagnoseErrorState(resource).cause
      : 'the guest failed to start';
  return { kind: 'failed', time, node: failedNodes.at(-1) ?? node, resource, reason };
}
