import type { ClusterEvent } from '../../model/event.ts';
import type { HaService } from '../../model/service.ts';
import { groupByKeys } from '../../util/group-by.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import { bootId } from '../clock.ts';

const groupByResource = memoizeByObjectIdentity((timeline: readonly ClusterEvent[]) =>
  groupByKeys(timeline, (event) => ('resource' in event ? [event.resource] : [])),
);

/**
 * Returns an event for each clone that has lost its last instance, or has one again without a
 * start. The operations cannot prove an outage, because an instance can be older than all of them.
 */
export function listCloneStateChanges(
  timeline: readonly ClusterEvent[],
  services: readonly HaService[],
): readonly ClusterEvent[] {
  const time = Date.now();
  const changes: ClusterEvent[] = [];
  for (const { parts } of services)
    for (const { id: resource, cloneState } of parts) {
      if (!cloneState) continue;
      const events = groupByResource(timeline).get(resource) ?? [];
      // The change must follow its cause, which a fast clock can have dated.
      if (events[0] && events[0].time > time) continue;
      const last = events.find(({ kind, isLate }) => isLate || kind === 'started');
      const isDown = cloneState === 'down';
      if (isDown === (last?.kind === 'unavailable')) continue;
      const kind = isDown ? 'unavailable' : 'available';
      changes.push({ kind, isLate: true, time, clock: bootId, resource, node: '' });
    }
  return changes;
}
