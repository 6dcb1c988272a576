import type { ClusterEvent } from '../../model/event.ts';
import { groupBy } from '../../util/group-by.ts';

/** An operation that Pacemaker has run on a node. */
type Operation = Extract<ClusterEvent, { readonly resource: string }> & {
  readonly call: number;
};

/** Pacemaker truncates the beginning of an operation to whole seconds. */
const TRUNCATION_MS = 1_000;

/**
 * Corrects the times of Pacemaker's operations for display. A failure is dated at its end, and
 * the operations within a second are put in the order in which they ran. The stored times
 * stay as they are, because they are part of the event IDs.
 */
export function correctOperationTimes(
  storedEvents: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  return orderOperations(
    storedEvents.map((event) =>
      event.kind === 'failed' && event.durationMs
        ? { ...event, time: event.time + event.durationMs }
        : event,
    ),
  );
}

/**
 * Dates each operation after those that preceded it within a second: the earlier calls of its
 * node and, in a failover, the operations on the old node.
 */
export function orderOperations(
  events: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  const operations = events.filter(isOperation);
  const byResource = groupBy(operations, ({ resource }) => resource);
  const listOnOldNode = (operation: Operation): readonly Operation[] =>
    byResource.get(operation.resource)?.filter((each) => isFailover(each, operation)) ??
    [];
  // Each queue has the undated operations of one burst, in the order of their calls.
  let queues = [...groupBy(operations, ({ node }) => node).values()]
    .flatMap(divideIntoBursts)
    .map((burst) =>
      burst
        .sort((a, b) => a.call - b.call)
        .map((operation, i) => ({
          operation,
          predecessors: listOnOldNode(operation).concat(burst[i - 1] ?? []),
        })),
    );
  const times = new Map<ClusterEvent, number>();
  while (queues.length > 0) {
    const ready = queues.filter(([next]) =>
      next?.predecessors.every((each) => times.has(each)),
    );
    // If a resource has started and stopped on two nodes, either can have been first.
    const advancing = ready.length > 0 ? ready : queues.slice(0, 1);
    for (const { operation, predecessors } of advancing.flatMap(
      (each) => each.shift() ?? [],
    )) {
      const earliest = predecessors
        .map((each) => (times.get(each) ?? -Infinity) + 1)
        .filter((time) => time - operation.time <= TRUNCATION_MS);
      times.set(operation, Math.max(operation.time, ...earliest));
    }
    queues = queues.filter((queue) => queue.length > 0);
  }
  return events.map((event) => {
    const time = times.get(event) ?? event.time;
    return time === event.time ? event : { ...event, time };
  });
}

/** Whether a resource was given up on one node, and taken over by another within a second. */
const isFailover = (from: Operation, to: Operation): boolean =>
  Math.abs(to.time - from.time) < TRUNCATION_MS &&
  beginsService(to) &&
  !beginsService(from) &&
  from.node !== to.node &&
  getTruncatedTime(from) <= to.time;

/** Returns the earliest time that Pacemaker can give to an operation that follows this one. */
const getTruncatedTime = (operation: Operation): number =>
  operation.time - ((operation.time - getBeginning(operation)) % TRUNCATION_MS);

const beginsService = ({ kind }: Operation): boolean =>
  kind === 'started' || kind === 'promoted';

/** Returns when the operation of an event in the timeline began, as far as that is known. */
export const getBeginning = (event: ClusterEvent): number =>
  event.time - ((event.kind === 'failed' && event.durationMs) || 0);

const isOperation = (event: ClusterEvent): event is Operation =>
  'call' in event && Boolean(event.call);

/** Divides events at each gap of a second. Call numbers start again when Pacemaker does. */
function divideIntoBursts(events: readonly Operation[]): Operation[][] {
  const bursts: Operation[][] = [];
  let previousTime = -Infinity;
  for (const event of [...events].sort((a, b) => a.time - b.time)) {
    if (event.time - previousTime >= TRUNCATION_MS) bursts.push([]);
    bursts.at(-1)?.push(event);
    previousTime = event.time;
  }
  return bursts;
}
