import {
  type ClusterEvent,
  getDepartureKind,
  isNodeFailure,
  type NodeFailureEvent,
} from '../../model/event.ts';

/** Marks each absence for which the node's Corosync has reported that it was not scheduled. */
export function markPausedNodes(
  events: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  const delays = events.filter(({ kind }) => kind === 'pause');
  return events.map((event) =>
    isNodeFailure(event) &&
    getDepartureKind(event) === 'isolated' &&
    delays.some((delay) => explainsAbsence(delay, event))
      ? {
          ...event,
          evidence: { ...event.evidence, ownRecord: 'paused' },
        }
      : event,
  );
}

/** Whether a scheduling delay began before its node left, and lasted for half of the absence. */
const explainsAbsence = (
  delay: ClusterEvent,
  { node, time, until = Infinity }: NodeFailureEvent,
): boolean =>
  delay.kind === 'pause' &&
  delay.from?.id === node.id &&
  delay.time - 1000 * delay.seconds <= time &&
  delay.time >= (time + until) / 2;
