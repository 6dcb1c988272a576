import type { Absence } from '../../../model/absence.ts';
import { findLastAbsence } from '../../../model/absence-lookup.ts';
import { type ClusterEvent, getAbsence, isNodeFailure } from '../../../model/event.ts';
import type { NodeJoinLeaveStats } from '../../../model/history-state.ts';
import type { Node } from '../../../model/node.ts';
import { listDeparturesOfNode } from '../../../model/node-departures.ts';
import type { CorosyncState } from '../../state.ts';

/** The last time that a node has left without a clean shutdown, or was fenced after one. */
export interface LastFailure {
  readonly node: Node;
  readonly absence: Absence;
  readonly detectedSecondsAgo: number;
  /** This node has been away too, so a peer's history may yet show that the cluster was starting. */
  readonly mayBeClusterStart?: boolean;
}

type FailureState = Pick<
  CorosyncState,
  'membershipStats' | 'events' | 'time' | 'localId'
>;

/** Lists the last failure of each node that has had one. */
export function listLastFailures(state: FailureState): readonly LastFailure[] {
  const hasFencings = state.events.some(isFencedAfterCleanExit);
  return state.membershipStats.flatMap((stats) => {
    const loss = findLastLoss(stats, state);
    // With `metrics-only`, there is no count, because the history lacks evidence.
    const fencing =
      hasFencings && stats.failures !== undefined
        ? findLastFencing(stats.node, state)
        : undefined;
    const isFencingNewer =
      fencing && fencing.absence.time > (loss?.absence.time ?? -Infinity);
    return (isFencingNewer ? fencing : loss) ?? [];
  });
}

function findLastLoss(
  { node, lastFailureAt, failureAgeSeconds }: NodeJoinLeaveStats,
  { events }: FailureState,
): LastFailure | undefined {
  if (failureAgeSeconds === undefined) return undefined;
  const loss = events
    .filter(isNodeFailure)
    .find((each) => each.node.id === node.id && each.time === lastFailureAt);
  const absence: Absence = loss
    ? getAbsence(loss)
    : { node, time: lastFailureAt ?? 0, kind: 'leftUnexpectedly' };
  return { node, absence, detectedSecondsAgo: failureAgeSeconds };
}

function findLastFencing(
  node: Node,
  { events, time, localId }: FailureState,
): LastFailure | undefined {
  const departure = listDeparturesOfNode(node, events).find(isFencedAfterCleanExit);
  if (!departure) return undefined;
  // A node learns of its own fencing only when it is back.
  const detectedAt = (node.id === localId && departure.until) || departure.time;
  const detectedSecondsAgo = Math.max(0, time - detectedAt) / 1000;
  const mayBeClusterStart =
    node.id !== localId &&
    (findLastAbsence(localId, events)?.until ?? -Infinity) >= departure.time;
  const absence = getAbsence(departure);
  return { node, absence, detectedSecondsAgo, mayBeClusterStart };
}

/**
 * Whether a node was fenced although it counts as no loss, as when Corosync exits cleanly under a
 * running Pacemaker. Two fencings of a stopped node are no failure: Pacemaker had been asked to shut
 * down there, or the cluster starts without it.
 */
function isFencedAfterCleanExit(event: ClusterEvent): boolean {
  if (event.kind !== 'membership' || event.evidence?.fencedBy === undefined)
    return false;
  const { evidence } = event;
  const { failedStop, failedResource, wasRequestedByLibrary } = evidence;
  // dlm_controld has a node fenced whose Corosync exits while a lockspace is in use.
  if (failedStop ?? failedResource ?? wasRequestedByLibrary) return true;
  return !evidence.wasShutdownRequested && !evidence.hasFencerRestarted;
}
