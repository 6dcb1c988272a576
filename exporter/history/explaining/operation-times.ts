import type { ClusterEvent } from '../../model/event.ts';
import { groupByKeys } from '../../util/group-by.ts';

/** Pacemaker truncates the beginning of an operation to whole seconds. */
const TRUNCATION_MS = 1_000;

/**
 * Corrects the times of Pacemaker's operations for display. A failure is dated at its end, and
 * the operations of one node within a second follow Pacemaker's call numbers. The stored times
 * stay as they are, because they are part of the event IDs.
 */
export function correctOperationTimes(
  storedEvents: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  return orderOperationsByCall(
    storedEvents.map((event) =>
      event.kind === 'failed' && event.durationMs
        ? { ...event, time: event.time + event.durationMs }
        : event,
    ),
  );
}

/** Dates each operation after those that its node has run before it within a second. */
export function orderOperationsByCall(
  events: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  const operationsByNode = groupByKeys(events, (event) =>
    'call' in event && event.call ? [event.node] : [],
  );
  const correctedTimes = new Map<ClusterEvent, number>();
  for (const operations of operationsByNode.values())
    for (const burst of divideIntoBursts(operations)) {
      let previousTime = -Infinity;
      for (const event of burst.sort((a, b) => getCall(a) - getCall(b))) {
        const lagMs = previousTime - event.time;
        const isTooEarly = lagMs >= 0 && lagMs < TRUNCATION_MS;
        previousTime = isTooEarly ? previousTime + 1 : event.time;
        if (isTooEarly) correctedTimes.set(event, previousTime);
      }
    }
  return events.map((event) => {
    const time = correctedTimes.get(event);
    return time === undefined ? event : { ...event, time };
  });
}

/** Returns when the operation of an event in the timeline began, as far as that is known. */
export const getBeginning = (event: ClusterEvent): number =>
  event.time - ((event.kind === 'failed' && event.durationMs) || 0);

const getCall = (event: ClusterEvent): number => ('call' in event && event.call) || 0;

/** Divides events at each gap of a second. Call numbers start again when Pacemaker does. */
function divideIntoBursts(events: readonly ClusterEvent[]): ClusterEvent[][] {
  const bursts: ClusterEvent[][] = [];
  let previousTime = -Infinity;
  for (const event of [...events].sort((a, b) => a.time - b.time)) {
    if (event.time - previousTime >= TRUNCATION_MS) bursts.push([]);
    bursts.at(-1)?.push(event);
    previousTime = event.time;
  }
  return bursts;
}
