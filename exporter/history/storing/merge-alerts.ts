import type { AlertPeriodEvent, ClusterEvent } from '../../model/event.ts';

/** How far a period without an end reaches. Its exporter may never report the end. */
const OPEN_PERIOD_MS = 3_600_000;

const getEnd = ({ time, durationMs = OPEN_PERIOD_MS }: AlertPeriodEvent): number =>
  time + durationMs;

/**
 * Merges two periods of the same fault, and keeps the ID of the first. Returns undefined if the
 * faults differ, or the periods do not overlap. A fault ends when its last observer says so.
 */
export function mergeAlertPeriods(
  first: ClusterEvent | undefined,
  second: AlertPeriodEvent,
): AlertPeriodEvent | undefined {
  if (first?.kind !== 'alert' || first.check !== second.check) return undefined;
  // The key of a check that each exporter reports for itself contains the observer.
  if (first.key !== second.key && first.summary !== second.summary) return undefined;
  if (first.time > getEnd(second) || second.time > getEnd(first)) return undefined;
  const time = Math.min(first.time, second.time);
  const isOpen = first.durationMs === undefined || second.durationMs === undefined;
  const durationMs = isOpen
    ? undefined
    : Math.max(getEnd(first), getEnd(second)) - time;
  return { ...first, time, durationMs };
}

/** Lists each fault once, however many exporters saw it. `events` are ordered oldest first. */
export function mergeAlertPeriodsOfAllExporters(
  events: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  const result: ClusterEvent[] = [];
  const lastIndexByKeyOrSummary = new Map<string, number>();
  for (const event of events) {
    if (event.kind !== 'alert') {
      result.push(event);
      continue;
    }
    const names = [event.key, event.summary];
    const last = Math.max(
      ...names.map((name) => lastIndexByKeyOrSummary.get(name) ?? -1),
    );
    const merged = mergeAlertPeriods(result[last], event);
    const index = merged ? last : result.length;
    result[index] = merged ?? event;
    for (const name of names) lastIndexByKeyOrSummary.set(name, index);
  }
  return result;
}
