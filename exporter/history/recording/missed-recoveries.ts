import { type ClusterEvent, listAffectedResourceIds } from '../../model/event.ts';
import type { HaService } from '../../model/service.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import { bootId } from '../clocks/clock.ts';

/** How long a status can still show a resource as running after it went down. */
export const MAX_STATUS_DELAY_MS = 30_000;

/** Returns, by resource, the time of the last event, unless that event is a recovery. */
const findOpenOutages = memoizeByObjectIdentity(
  (timeline: readonly ClusterEvent[]): ReadonlyMap<string, number> => {
    const times = new Map<string, number>();
    for (const event of timeline.toReversed())
      for (const id of listAffectedResourceIds(event)) {
        if (['started', 'promoted', 'available'].includes(event.kind)) times.delete(id);
        else times.set(id, event.time);
      }
    return times;
  },
);

/**
 * Returns an event for each resource that runs on a member, although the history has it down.
 * Without that event, the next start of the resource would be taken for the end of its downtime.
 */
export function listMissedRecoveries(
  timeline: readonly ClusterEvent[],
  services: readonly HaService[],
  findServingMember: (resource: string) => string | undefined,
): readonly ClusterEvent[] {
  const outages = findOpenOutages(timeline);
  const time = Date.now();
  const events: ClusterEvent[] = [];
  for (const { parts } of outages.size > 0 ? services : [])
    for (const { id: resource, isUnavailable, recoveryEvent } of parts) {
      const downForMs = time - (outages.get(resource) ?? time);
      if (downForMs <= MAX_STATUS_DELAY_MS || isUnavailable || !recoveryEvent) continue;
      // A resource is listed on a failed node until that node has been fenced.
      const node = findServingMember(resource);
      if (node !== undefined)
        events.push({
          kind: 'available',
          isLate: true,
          time,
          clock: bootId,
          resource,
          node,
        });
    }
  return events;
}
