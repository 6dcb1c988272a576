import { deepStrictEqual } from 'node:assert/strict';
import type { Machine } from './machine.ts';

/** An event in /api/v1/state. It has more fields, depending on its kind. */
export interface ApiEvent {
  readonly kind: string;
  readonly time: number;
  readonly why?: string;
  readonly node?: { readonly id: number; readonly name: string };
  readonly joined?: readonly { readonly id: number }[];
}

/** Returns the event history of a machine's exporter. */
export const readEvents = (machine: Machine): readonly ApiEvent[] =>
  JSON.parse(machine.get('/api/v1/state')).changes;

/** Finds the failure of node2. */
export const findFailure = (events: readonly ApiEvent[]): ApiEvent | undefined =>
  events.find(({ kind, node }) => kind === 'loss' && node?.id === 2);

/** Whether the history has a fencing. */
export const hasFencing = (events: readonly ApiEvent[]): boolean =>
  events.some(({ kind }) => kind === 'fenced');

/** Whether node2 has failed, and has joined again. */
export function hasFailureAndRejoin(events: readonly ApiEvent[]): boolean {
  const failure = findFailure(events);
  return events.some(
    ({ time, joined }) =>
      failure && time >= failure.time && joined?.some(({ id }) => id === 2),
  );
}

/**
 * Throws unless the history has each earlier event exactly once and no further failure. A
 * later release may add fields, and events that a peer has recorded.
 */
export function assertEventsKept(
  earlier: readonly ApiEvent[],
  events: readonly ApiEvent[],
): void {
  // Releases 0.6.0 and 0.7.0 wrongly derive a loss of quorum from a restart of Corosync.
  for (const event of earlier.filter(({ kind }) => kind !== 'quorum')) {
    const matches = events.filter(
      ({ kind, time }) => kind === event.kind && time === event.time,
    );
    // The explanation may be reworded.
    const { why: _, ...expected } = event;
    deepStrictEqual(
      matches.map((each) => omitAddedFields(each, expected)),
      [expected],
    );
  }
  deepStrictEqual(listFailureTimes(events), listFailureTimes(earlier));
}

/** Keeps only the fields that `earlier` has, also within the evidence. */
function omitAddedFields(current: object, earlier: object): object {
  const earlierFields = new Map(Object.entries(earlier));
  return Object.fromEntries(
    Object.entries(current)
      .filter(([field]) => earlierFields.has(field))
      .map(([field, value]) => [
        field,
        field === 'evidence' ? omitAddedFields(value, earlierFields.get(field)) : value,
      ]),
  );
}

const listFailureTimes = (events: readonly ApiEvent[]): number[] =>
  events.filter(({ kind }) => kind === 'loss').map(({ time }) => time);
