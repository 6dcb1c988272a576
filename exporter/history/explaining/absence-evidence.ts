import { type AbsenceEvidence, explainAbsence } from '../../model/absence.ts';
import {
  type ClusterEvent,
  getAbsence,
  getDepartedNode,
  getReturnTime,
  isNodeDeparture,
  listAffectedResourceIds,
  type NodeDepartureEvent,
} from '../../model/event.ts';
import { MANUAL_CONFIRMATION } from '../../model/service.ts';
import { groupBy } from '../../util/group-by.ts';

/** A node of the cluster, for matching the events that identify nodes by name. */
export interface KnownNode {
  readonly id: number;
  /** Its name in Corosync, and the one in the resource manager. */
  readonly names: readonly string[];
  /** When it was first seen as a member. */
  readonly since: number;
  /** When it was removed from the cluster. */
  readonly until?: number | undefined;
}

/** The longest time that Corosync needs to miss a node, and a fence device to report success. */
const FENCING_WINDOW_MS = 120_000;
/** How long a shutdown can take, or a failed stop can wait for the fencing. */
const SHUTDOWN_WINDOW_MS = 600_000;
/** How long before a departure a change of links or of corosync.conf is worth mentioning. */
const RECENT_MS = 120_000;
/** How much later than a departure an exporter can notice something that preceded it. */
const NOTICE_DELAY_MS = 10_000;

type Fencing = Extract<ClusterEvent, { readonly by: string }>;

/** All nodes, and all their departures. */
interface WholeCluster {
  readonly nodes: readonly KnownNode[];
  readonly departures: readonly NodeDepartureEvent[];
}

/** The events about one node, and those about the whole cluster. Each list is newest first. */
interface NodeEvents {
  readonly departures: readonly NodeDepartureEvent[];
  readonly others: readonly ClusterEvent[];
  /** The fencings among `others`, by the departure that they belong to. */
  readonly fencings: ReadonlyMap<NodeDepartureEvent | undefined, readonly Fencing[]>;
}

/**
 * Adds to each departure what the other events show about it: fencing and its reason, failed
 * links and the operator's actions. `timeline` is ordered newest first.
 */
export function addEvidenceToDepartures(
  timeline: readonly ClusterEvent[],
  nodes: readonly KnownNode[],
): readonly ClusterEvent[] {
  const departures = timeline.filter(isNodeDeparture);
  // An ID can pass to a machine with another name, and a name to another ID.
  const getNodeKey = (departure: NodeDepartureEvent): string =>
    `${getDepartedNode(departure).id} ${getDepartedNode(departure).name}`;
  // Most events are operations, which are evidence only if their resource has caused a fencing.
  const suspects = new Set(
    timeline
      .filter((event) => isFailedStop(event) || hasOnFailFence(event))
      .flatMap(listAffectedResourceIds),
  );
  const candidates = timeline.filter(
    (event) => !('resource' in event) || suspects.has(event.resource),
  );
  const eventsByNodeKey = new Map(
    Array.from(groupBy(departures, getNodeKey), ([key, own]): [string, NodeEvents] => {
      const { id, name } = getDepartedNode(own[0]);
      const known = nodes.find((node) => node.id === id)?.names ?? [];
      const names = new Set(known.includes(name) || name === `${id}` ? known : [name]);
      const others = candidates.filter((event) => isEvidenceAbout(id, names, event));
      const fencings = groupFencingsByDeparture(own, others, { departures, nodes });
      return [key, { departures: own, others, fencings }];
    }),
  );
  const addTo = (
    departure: NodeDepartureEvent,
    evidence: AbsenceEvidence,
  ): NodeDepartureEvent => {
    // A stored departure keeps the evidence that can no longer be found.
    const entries = [departure.evidence ?? {}, evidence]
      .flatMap((each) => Object.entries(each))
      .filter(([, value]) => value !== undefined && value !== false);
    return {
      ...departure,
      evidence: entries.length > 0 ? Object.fromEntries(entries) : undefined,
    };
  };
  const explained = departures.map((departure) => {
    const events = eventsByNodeKey.get(getNodeKey(departure));
    return addTo(
      departure,
      events ? collectEvidence(departure, events, { departures, nodes }) : {},
    );
  });
  const shutdowns = explained.filter(
    (each) => explainAbsence(getAbsence(each)).isPlanned,
  );
  const stopTimes = shutdowns
    .filter((each) => isLastToStop(each, shutdowns, nodes))
    .map(({ time }) => time);
  const lastRestartAt = Math.max(
    ...shutdowns.map(getReturnTime).filter(Number.isFinite),
  );
  const replacements = new Map<ClusterEvent | undefined, ClusterEvent>(
    explained.map((departure, i) => {
      const wasClusterStopped =
        shutdowns.includes(departure) &&
        stopTimes.some(
          (time) =>
            isStoppedAt(departure, time) &&
            time - departure.time < SHUTDOWN_WINDOW_MS &&
            // Once another node runs again, the stop does not explain why this one is away.
            (departure.until !== undefined || time >= lastRestartAt),
        );
      return [departures[i], addTo(departure, { wasClusterStopped })];
    }),
  );
  return timeline.map((event) => replacements.get(event) ?? event);
}

function isEvidenceAbout(
  id: number,
  names: ReadonlySet<string>,
  event: ClusterEvent,
): boolean {
  switch (event.kind) {
    case 'links':
      return event.from?.id === id;
    case 'operator':
      return event.node === undefined || names.has(event.node);
    case 'fenced':
    case 'fencingFailed':
    case 'failed':
    case 'started':
    case 'stopped':
      return names.has(event.node);
    default:
      return false;
  }
}

const isOpenAt = (
  { time, until = Infinity }: NodeDepartureEvent,
  moment: number,
): boolean => time <= moment && moment < until;

const isStoppedAt = (departure: NodeDepartureEvent, moment: number): boolean =>
  departure.time <= moment && moment < getReturnTime(departure);

function collectEvidence(
  departure: NodeDepartureEvent,
  events: NodeEvents,
  cluster: WholeCluster,
): AbsenceEvidence {
  const { time, until = Infinity } = departure;
  // What happened before the node last joined belongs to an earlier absence.
  const previous = events.departures[events.departures.indexOf(departure) + 1];
  const joinedAt = Math.min(previous?.until ?? -Infinity, time - RECENT_MS);
  const earlier = events.others.filter(
    (event) => event.time < Math.min(time + NOTICE_DELAY_MS, until),
  );
  const isSincePrevious = (event: ClusterEvent) =>
    event.time > (previous?.time ?? -Infinity);
  const listRecent = (windowMs: number) =>
    earlier.filter((event) => event.time > Math.max(time - windowMs, joinedAt));
  const fencing = findFencing(departure, events, cluster);
  const hasFencerRestarted =
    fencing && hasExecutorRestarted(fencing, departure, cluster);
  // In a starting cluster, a request is for a node that is still away.
  const request =
    fencing && !hasFencerRestarted && canExplainDeparture(fencing, departure, events)
      ? fencing
      : undefined;
  const sinceLastAbsence = listRecent(SHUTDOWN_WINDOW_MS).filter(isSincePrevious);
  const wasShutdownRequested =
    departure.kind === 'membership' && sinceLastAbsence.some(isShutdownRequest);
  return {
    fencedBy: fencing?.by,
    wasFencedLater: fencing && wasFencedLater(fencing, departure, events),
    failedStop:
      fencing && findUnrecoveredResource(sinceLastAbsence, fencing, isFailedStop),
    failedResource:
      fencing && findUnrecoveredResource(sinceLastAbsence, fencing, hasOnFailFence),
    requestedOn: request?.requestedOn,
    wasTerminateSet: request?.wasTerminateSet,
    wasRequestedByLibrary: request?.wasRequestedByLibrary,
    failedLinks:
      departure.evidence?.ownRecord === 'isolated'
        ? listFailedLinks(listRecent(RECENT_MS))
        : undefined,
    wasShutdownRequested,
    hasFencerRestarted,
    // A mode that was set until the next reboot ends without an event.
    mode: (['maintenance', 'standby'] as const).find(
      (mode) =>
        findLastAction(earlier.filter(isSincePrevious), [`${mode}On`, `${mode}Off`]) ===
        `${mode}On`,
    ),
    configuration: findLastAction(listRecent(RECENT_MS), [
      'reloadRefused',
      'configChanged',
    ]),
  };
}

/**
 * Groups the fencings of a node by its departures. A fencing belongs to the absence in which
 * it finished. If the node was a member then, it belongs to the one that followed.
 */
function groupFencingsByDeparture(
  departures: readonly NodeDepartureEvent[],
  others: readonly ClusterEvent[],
  cluster: WholeCluster,
): NodeEvents['fencings'] {
  const fencings = others.flatMap((event) => (event.kind === 'fenced' ? [event] : []));
  const isAwaitedBy = (fencing: Fencing, loss: NodeDepartureEvent): boolean =>
    fencing.time - loss.time < FENCING_WINDOW_MS ||
    (!hasExecutorRestarted(fencing, loss, cluster) &&
      !fencings.some(({ time }) => loss.time < time && time < fencing.time));
  return groupBy(fencings, (fencing) => {
    const open = departures.filter((each) => isOpenAt(each, fencing.time));
    // A node that is cut off can still stop Corosync. The others fence it for the loss that they saw.
    return (
      open.find((each) => each.kind === 'loss' && isAwaitedBy(fencing, each)) ??
      open[0] ??
      departures.findLast((each) => each.time > fencing.time)
    );
  });
}

/** Returns the first fencing that belongs to a departure, and is close enough to explain it. */
function findFencing(
  departure: NodeDepartureEvent,
  { fencings }: NodeEvents,
  cluster: WholeCluster,
): Fencing | undefined {
  return fencings.get(departure)?.findLast((fencing) => {
    const { time } = fencing;
    if (Math.abs(time - departure.time) < FENCING_WINDOW_MS) return true;
    // After a clean exit of Corosync, only services that were left behind explain a slow fencing.
    const needsFencing =
      departure.kind === 'loss' ||
      (Boolean(departure.resources?.length) &&
        time - departure.time < SHUTDOWN_WINDOW_MS);
    return (
      time > departure.time &&
      needsFencing &&
      !hasExecutorRestarted(fencing, departure, cluster)
    );
  });
}

/**
 * Whether a request for a fencing can be why a node left. It cannot if the node had long been away,
 * or if an earlier attempt had failed since then.
 */
const canExplainDeparture = (
  fencing: Fencing,
  departure: NodeDepartureEvent,
  events: NodeEvents,
): boolean =>
  fencing.time - departure.time < FENCING_WINDOW_MS &&
  !hasAttemptFailed(fencing, departure, events);

/**
 * Whether a node is known to have left before it was fenced. A late end of the fencing does not
 * show that, because an agent can need minutes to confirm that it has cut the power.
 */
const wasFencedLater = (
  fencing: Fencing,
  departure: NodeDepartureEvent,
  events: NodeEvents,
): boolean =>
  hasAttemptFailed(fencing, departure, events) ||
  (fencing.by === MANUAL_CONFIRMATION && departure.time < fencing.time);

/** Whether an attempt to fence a node failed between its departure and the successful fencing. */
const hasAttemptFailed = (
  fencing: Fencing,
  departure: NodeDepartureEvent,
  { others }: NodeEvents,
): boolean =>
  others.some(
    ({ kind, time }) =>
      kind === 'fencingFailed' && departure.time < time && time < fencing.time,
  );

/**
 * Whether the node that executed a fencing was absent too, between the departure and the fencing.
 * A cluster that starts fences the nodes which it has not seen, however they had left.
 */
function hasExecutorRestarted(
  { by, time }: Fencing,
  departure: NodeDepartureEvent,
  { departures, nodes }: WholeCluster,
): boolean {
  const absent = departures
    .filter(
      (each) =>
        each !== departure &&
        each.time < time &&
        // A node that stopped last had no witness, and is missed just when the others return.
        (each.until ?? Infinity) >= departure.time,
    )
    .map(getDepartedNode);
  if (absent.some(({ name }) => name === by)) return true;
  const present = nodes.filter(
    ({ since, until = Infinity }) => since <= time && time < until,
  );
  // Pacemaker can have other names than Corosync, and a manual confirmation names no node.
  const executor = present.find(({ names }) => names.includes(by));
  const candidates = executor
    ? [executor]
    : present.filter(({ id }) => id !== getDepartedNode(departure).id);
  return (
    candidates.length > 0 &&
    candidates.every(({ id }) => absent.some((node) => node.id === id))
  );
}

const hasOnFailFence = (event: ClusterEvent): boolean =>
  event.kind === 'failed' && event.causesFencing === true;

const isFailedStop = (event: ClusterEvent): boolean =>
  event.kind === 'failed' && event.task === 'stop';

/** Returns the first resource whose last operation before a fencing is a failure of the given kind. */
function findUnrecoveredResource(
  events: readonly ClusterEvent[],
  fencing: Fencing,
  isFailure: (event: ClusterEvent) => boolean,
): string | undefined {
  // Pacemaker truncates its times, so a start after a quick reboot can seem to precede the return.
  const operations = events
    .filter((event) => 'resource' in event)
    .filter((event) => isFailure(event) || event.time <= fencing.time);
  const lastOperations = [...groupBy(operations, ({ resource }) => resource).values()];
  return lastOperations.map(([last]) => last).findLast(isFailure)?.resource;
}

function listFailedLinks(events: readonly ClusterEvent[]): number[] | undefined {
  const numbers = events.flatMap((event) =>
    event.kind === 'links' && !event.connected ? event.numbers : [],
  );
  return numbers.length > 0 ? [...new Set(numbers)].sort() : undefined;
}

const findLastAction = <Action extends string>(
  events: readonly ClusterEvent[],
  actions: readonly Action[],
): Action | undefined =>
  events
    .flatMap((event) =>
      event.kind === 'operator' ? actions.filter((each) => each === event.action) : [],
    )
    .at(0);

const isShutdownRequest = (event: ClusterEvent): boolean =>
  event.kind === 'operator' && event.action === 'shutdownRequested';

/** Whether Corosync was stopped on all other nodes when it stopped on one. */
function isLastToStop(
  departure: NodeDepartureEvent,
  shutdowns: readonly NodeDepartureEvent[],
  nodes: readonly KnownNode[],
): boolean {
  const { time } = departure;
  const isShutDown = (id: number) =>
    shutdowns.some(
      (each) => getDepartedNode(each).id === id && isStoppedAt(each, time),
    );
  const others = nodes.filter(
    ({ id, since, until = Infinity }) =>
      since <= time && time < until && id !== getDepartedNode(departure).id,
  );
  return others.length > 0 && others.every(({ id }) => isShutDown(id));
}
