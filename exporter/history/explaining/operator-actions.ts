import type { ClusterEvent } from '../../model/event.ts';

/** How far apart two exporters can see one action. crm_mon alone can be twenty seconds late. */
const OBSERVATION_WINDOW_MS = 60_000;

/**
 * Keeps only the first observation of each action of the operator. An action that one exporter
 * has seen twice has happened twice. The events are ordered oldest first.
 */
export function dropRepeatedOperatorActions(
  events: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  const latestByAction = new Map<
    string,
    { readonly time: number; readonly observers: Set<number | undefined> }
  >();
  return events.filter((event) => {
    if (event.kind !== 'operator') return true;
    const { action, node, value, time, from } = event;
    const key = `${action} ${node} ${value}`;
    const latest = latestByAction.get(key);
    const isRepeat =
      latest !== undefined &&
      time - latest.time < OBSERVATION_WINDOW_MS &&
      !latest.observers.has(from?.id);
    if (isRepeat) latest.observers.add(from?.id);
    else latestByAction.set(key, { time, observers: new Set([from?.id]) });
    return !isRepeat;
  });
}
