import type { ServiceEvent } from '../../model/service.ts';
import { newestFirst } from './parse/operations.ts';
import { isIdle } from './resource-status.ts';
import type { PacemakerState } from './state.ts';

/** Adds events that Pacemaker has forgotten, or never remembers. */
export const withMemory = (
  state: PacemakerState,
  before: PacemakerState | undefined,
): PacemakerState => ({
  ...state,
  events: newestFirst([
    ...state.events,
    ...duplicatesIn(state, before),
    ...forgottenFailures(state, before),
  ]),
});

type Duplicate = Extract<ServiceEvent, { kind: 'duplicate' }>;

/** The time is that of the first status in which a service ran twice. */
function duplicatesIn(
  { resources }: PacemakerState,
  before: PacemakerState | undefined,
): ServiceEvent[] {
  const time = Date.now();
  const found = resources.flatMap(({ id: resource, duplicates = [] }) => {
    const [node = '', ...others] = [...new Set(duplicates)].sort();
    return others.map(
      (other): Duplicate => ({ kind: 'duplicate', time, resource, node, other }),
    );
  });
  return found.map((event) => before?.events.find(isSameAs(event)) ?? event);
}

const isSameAs =
  ({ resource, other }: Duplicate) =>
  (event: ServiceEvent) =>
    event.kind === 'duplicate' && event.resource === resource && event.other === other;

/**
 * With a `failure-timeout`, Pacemaker forgets a failure before it tries again. It
 * counts until the resource runs.
 */
function forgottenFailures(
  { resources, events }: PacemakerState,
  before: PacemakerState | undefined,
): ServiceEvent[] {
  const idle = resources.filter(isIdle).map(({ id }) => id);
  const known = events.flatMap((event) =>
    event.kind === 'failed' ? [`${event.resource} ${event.node}`] : [],
  );
  return (before?.events ?? []).filter(
    (event) =>
      event.kind === 'failed' &&
      idle.includes(event.resource) &&
      !known.includes(`${event.resource} ${event.node}`),
  );
}
