import type { ServiceEvent } from '../../model/service.ts';
import { giveUp } from './recovery.ts';
import type { Guest, ProxmoxState } from './state.ts';

type Silent = Omit<ProxmoxState, 'events'>;

/** What has changed since the last status. The HA manager remembers nothing. */
export function eventsBetween(before: Silent | undefined, now: Silent): ServiceEvent[] {
  if (before === undefined || now.guests === before.guests) return [];
  const known = new Map(before.guests.map((guest) => [guest.id, guest]));
  return now.guests.flatMap((guest) => {
    const last = known.get(guest.id);
    return last ? changeOf(guest, last, now.time) : [];
  });
}

function changeOf(guest: Guest, last: Guest, time: number): ServiceEvent[] {
  const { id: resource, node, state, failed } = guest;
  if (guest.running && !(last.running && last.node === node))
    return [{ kind: 'started', time, node, resource }];
  const hasGivenUp = state === 'error' && last.state !== 'error';
  if (!hasGivenUp && failed.length <= last.failed.length) return [];
  const [why] = state === 'error' ? giveUp(resource) : ['it could not start there'];
  return [{ kind: 'failed', time, node: failed.at(-1) ?? node, resource, reason: why }];
}
