import { deepStrictEqual } from 'node:assert/strict';
import {
  type HistoryLine,
  isFailure,
  type ListedDeparture,
  listDepartures,
  listHistoryLines,
} from '../../support/history-lines.ts';
import type { Machine } from './machine.ts';

/** Returns the event history of a machine's exporter. */
export const readEvents = (machine: Machine): readonly HistoryLine[] =>
  listHistoryLines(machine.get('/api/v1/history'));

/** Lists the failures of nodes in a cluster of two. */
export const listFailures = (events: readonly HistoryLine[]): ListedDeparture[] =>
  listDepartures(events, ['node1', 'node2']).filter(isFailure);

/** Finds the failure of node2. */
export const findFailure = (
  events: readonly HistoryLine[],
): ListedDeparture | undefined =>
  listFailures(events).find(({ node }) => node === 'node2');

/** Whether the history has a fencing. */
export const hasFencing = (events: readonly HistoryLine[]): boolean =>
  events.some(({ text }) => / fenced node/.test(text));

/** Whether node2 has failed, and has joined again. */
export function hasFailureAndRejoin(events: readonly HistoryLine[]): boolean {
  const failure = findFailure(events);
  return events.some(
    ({ time, text }) => failure && time >= failure.time && /node2.* joined/.test(text),
  );
}

/**
 * Throws unless the history has each earlier line, and no further failure. A later release may
 * add events that a peer has recorded.
 */
export function assertEventsKept(
  earlier: readonly HistoryLine[],
  events: readonly HistoryLine[],
): void {
  const isKept = ({ time, text }: HistoryLine): boolean =>
    events.some((each) => each.time === time && each.text === text);
  deepStrictEqual(
    earlier.filter((each) => !isKept(each)),
    [],
  );
  deepStrictEqual(listFailures(events), listFailures(earlier));
}
