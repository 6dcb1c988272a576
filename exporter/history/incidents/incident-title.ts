import { explainAbsence, type NodeDepartureKind } from '../../model/absence.ts';
import {
  type ClusterEvent,
  getAbsence,
  getDepartedNode,
  getDepartureKind,
  getEventImportance,
  getReturnTime,
  isNodeDeparture,
  isNodeFailure,
  type NodeDepartureEvent,
} from '../../model/event.ts';
import { describeEvent } from '../../model/event-text.ts';
import { groupBy } from '../../util/group-by.ts';
import {
  describeSimilarEventGroup,
  groupSimilarEvents,
  type SimilarEventGroup,
} from './similar-events.ts';

/** Returns how many nodes the cluster had at a time, if that is known. */
export type NodeCounter = (time: number) => number | undefined;

/** How far apart other nodes can notice departures that happened together. */
const WITNESSED_WINDOW_MS = 20_000;
/** The same for departures without a witness, which are dated by their last heartbeat. */
const HEARTBEAT_WINDOW_MS = 60_000;

/** The order in which a title lists the ways in which nodes left. */
const TITLE_ORDER: readonly NodeDepartureKind[] = [
  'crashed',
  'left',
  'leftUnexpectedly',
  'isolated',
  'shutDown',
];

/**
 * Returns the part of an incident's title that names every node that left, with the worst that
 * happened to it, such as "node2 crashed, node3 was isolated".
 */
export function describeNodeDeparturesForTitle(
  events: readonly ClusterEvent[],
  countNodes: NodeCounter,
): string {
  return groupTitleDepartures(events)
    .map((group) => {
      if (group.every(isPartOfClusterStop)) return 'The cluster was stopped';
      // "All nodes" is reserved for nodes that were offline at the same time.
      const moment = findMomentWithAllNodesOffline(group, countNodes);
      const size = moment === undefined ? undefined : countNodes(moment);
      const text = describeSimilarEventGroup(group as SimilarEventGroup, size);
      return haveLeftInTurn(group) ? `${text} one after another` : text;
    })
    .join(', ');
}

const haveLeftInTurn = (departures: readonly NodeDepartureEvent[]): boolean =>
  departures.some((later, i) =>
    departures.slice(0, i).some((earlier) => {
      const wereWitnessed = earlier.ring !== undefined && later.ring !== undefined;
      const windowMs = wereWitnessed ? WITNESSED_WINDOW_MS : HEARTBEAT_WINDOW_MS;
      return later.time >= Math.min(earlier.time + windowMs, getReturnTime(earlier));
    }),
  );

/**
 * Returns the key of the departures that an incident's title names. It is undefined if no
 * single entry can stand for them, because the nodes left in different ways or at different times.
 */
export function findTitleDepartureKey(
  events: readonly ClusterEvent[],
): string | undefined {
  const [group, ...others] = groupTitleDepartures(events).flatMap(groupSimilarEvents);
  return group && others.length === 0 && !group.every(isPartOfClusterStop)
    ? getDepartureKey(group)
    : undefined;
}

const isPartOfClusterStop = (event: ClusterEvent): boolean =>
  isNodeDeparture(event) &&
  explainAbsence(getAbsence(event)).reason === 'clusterStopped';

const getPhrase = (departure: NodeDepartureEvent): string =>
  explainAbsence(getAbsence(departure)).describe('');

/**
 * Returns a key that is equal for groups in which the same nodes left in the same way, or
 * undefined for a group of other events.
 */
export function getDepartureKey(group: readonly ClusterEvent[]): string | undefined {
  if (!group.every(isNodeDeparture)) return undefined;
  return group
    .map((departure) => `${getDepartedNode(departure).id} ${getPhrase(departure)}`)
    .sort()
    .join();
}

/** Returns the worst departure of each node that a title names, in groups with one explanation. */
function groupTitleDepartures(
  events: readonly ClusterEvent[],
): readonly NodeDepartureEvent[][] {
  const departures = events
    .filter(isNodeDeparture)
    .sort((a, b) => getEventImportance(a) - getEventImportance(b));
  // If any node failed, the title omits the nodes that were shut down.
  const hasFailure = isNodeFailure(departures.at(-1));
  const worstByNode = new Map(
    departures
      .filter((departure) => !hasFailure || getDepartureKind(departure) !== 'shutDown')
      .map((departure) => [getDepartedNode(departure).id, departure]),
  );
  const rank = (departure: NodeDepartureEvent) =>
    TITLE_ORDER.indexOf(getDepartureKind(departure));
  const worst = [...worstByNode.values()].sort(
    (a, b) => rank(a) - rank(b) || a.time - b.time,
  );
  return Array.from(groupBy(worst, getPhrase).values(), (group) =>
    group.toSorted((a, b) => a.time - b.time),
  );
}

/**
 * Returns the facts that an incident's title must state besides its cause: the loss of
 * quorum, failed fencing, and a resource that was active twice. `titleEvent` is the event that
 * the title names already. The loss of quorum goes without saying if all nodes failed.
 */
export function listGraveConsequencesForTitle(
  events: readonly ClusterEvent[],
  titleEvent: ClusterEvent | undefined,
  haveAllNodesFailed: boolean,
): readonly string[] {
  const quorumLoss = events.find(
    (event) => event.kind === 'quorum' && !event.quorate && !event.from,
  );
  return [
    haveAllNodesFailed ? undefined : quorumLoss,
    events.find(({ kind }) => kind === 'fencingFailed'),
    events.find(({ kind }) => kind === 'duplicate'),
  ].flatMap((event) => {
    if (!event || event.kind === titleEvent?.kind) return [];
    return event === quorumLoss ? 'quorum lost' : describeEvent(event)[0];
  });
}

/** Returns when these departures left the cluster without any node, if they did. */
export function findMomentWithAllNodesOffline(
  departures: readonly NodeDepartureEvent[],
  countNodes: NodeCounter,
): number | undefined {
  const countOfflineAt = (moment: number) =>
    new Set(
      departures
        .filter((each) => each.time <= moment && moment < getReturnTime(each))
        .map((departure) => getDepartedNode(departure).id),
    ).size;
  return departures.find(({ time }) => countOfflineAt(time) === countNodes(time))?.time;
}
