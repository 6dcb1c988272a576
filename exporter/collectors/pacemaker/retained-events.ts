import type { ServiceEvent } from '../../model/service.ts';
import { findLastFailure, findResource, listResourceEvents } from './lookup.ts';
import { sortNewestFirst } from './parse/operations.ts';
import { isUnavailable } from './resource-status.ts';
import type { PacemakerState } from './state.ts';

/**
 * Adds the events that Pacemaker never records (duplicate instances), or has discarded
 * since the previous snapshot (expired failures).
 */
export const addRetainedEvents = (
  state: PacemakerState,
  previous: PacemakerState | undefined,
): PacemakerState => ({
  ...state,
  events: sortNewestFirst([
    ...state.events,
    ...listDuplicateEvents(state, previous),
    ...listExpiredFailures(state, previous),
  ]),
});

/** Each event keeps the time of the first snapshot that showed the duplicate. */
function listDuplicateEvents(
  { resources }: PacemakerState,
  previous: PacemakerState | undefined,
): ServiceEvent[] {
  const time = Date.now();
  return resources.flatMap(({ id: resource, duplicates = [] }) => {
    const [node = '', ...otherNodes] = [...new Set(duplicates)].sort();
    return otherNodes.map((other): ServiceEvent => {
      const earlier = (previous ? listResourceEvents(previous, resource) : []).find(
        (event) => event.kind === 'duplicate' && event.other === other,
      );
      return earlier ?? { kind: 'duplicate', time, resource, node, other };
    });
  });
}

/**
 * With a `failure-timeout`, Pacemaker discards a failure before it retries. The exporter
 * keeps the failure until the resource runs.
 */
const listExpiredFailures = (
  state: PacemakerState,
  previous: PacemakerState | undefined,
): ServiceEvent[] =>
  (previous?.events ?? []).filter((event) => {
    if (event.kind !== 'failed') return false;
    const resource = findResource(state, event.resource);
    return (
      resource !== undefined &&
      isUnavailable(resource) &&
      !findLastFailure(state, resource.id, [event.node])
    );
  });
