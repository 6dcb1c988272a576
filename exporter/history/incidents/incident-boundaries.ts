import {
  type ClusterEvent,
  getEventImportance,
  isNodeDeparture,
  QUIET_PERIOD_MS,
} from '../../model/event.ts';
import { isReturnFrom } from '../../model/node-departures.ts';
import { getBeginning } from '../explaining/operation-times.ts';
import { countEventsOfFinishedWork } from './planned-work.ts';

/** A fault that recurs within this time, as in a fence loop, belongs to the same incident. */
const RECURRENCE_WINDOW_MS = 5 * 60_000;
/** How long the cluster must have been healthy for an outage to be over. */
const MIN_HEALTHY_MS = 60_000;
/**
 * The longest time between a node's return and a Corosync scheduling delay for which the
 * delay is put in the same incident as the node's outage.
 */
const RESUME_WINDOW_MS = 60_000;
/** The importance from which an event is a failure, rather than planned work or a symptom. */
const FAILURE_IMPORTANCE = 3;

/** The events of one incident, with what is needed to decide whether the next belongs to it. */
interface GrowingIncident {
  readonly events: ClusterEvent[];
  /** The events that a later event can end, such as the departure of a node. */
  readonly openFaults: Set<ClusterEvent>;
  /** For each resource that has failed: whether it has been started since. */
  readonly hasRecoveredByResource: Map<string, boolean>;
  lastEventAt: number;
  lastFailureAt: number | undefined;
}

/** Divides events into incidents. The events and the incidents are ordered oldest first. */
export function divideEventsIntoIncidents(
  events: readonly ClusterEvent[],
): readonly (readonly ClusterEvent[])[] {
  const incidents: GrowingIncident[] = [];
  const incidentByOpenFault = new Map<ClusterEvent, GrowingIncident>();
  // A demotion that belongs to no incident, as in a planned switchover, until the next promotion.
  const demotionByResource = new Map<string, ClusterEvent>();
  for (const event of events) {
    if (event.kind === 'promoted' || event.kind === 'available')
      demotionByResource.delete(event.resource);
    const ended =
      'resource' in event
        ? []
        : [...incidentByOpenFault].filter(([fault]) => isRecoveryFrom(event, fault));
    // A pause explains a node's absence, but it is the node's return that ends it.
    for (const [fault, owner] of event.kind === 'pause' ? [] : ended) {
      owner.openFaults.delete(fault);
      incidentByOpenFault.delete(fault);
    }
    const latest = incidents.at(-1);
    let incident =
      latest && continuesIncident(event, latest, ended.length > 0)
        ? latest
        : ended.at(-1)?.[1];
    if (!incident && event.kind === 'demoted')
      demotionByResource.set(event.resource, event);
    // A resource that starts, or a node that joins, does not open an incident.
    if (!incident && getEventImportance(event) <= 1) continue;
    if (!incident) {
      incident = {
        events: [],
        openFaults: new Set(),
        hasRecoveredByResource: new Map(),
        lastEventAt: event.time,
        lastFailureAt: undefined,
      };
      incidents.push(incident);
    }
    if (incident.lastFailureAt === undefined && isFailure(event)) {
      const work = incident.events.splice(
        0,
        countEventsOfFinishedWork(incident.events, event),
      );
      if (work.length > 0)
        incidents.splice(incidents.indexOf(incident), 0, { ...incident, events: work });
    }
    addDemotionBeforeFailure(incident, event, demotionByResource);
    addEvent(incident, event);
    if (incident.openFaults.has(event)) incidentByOpenFault.set(event, incident);
  }
  return incidents.map((incident) => incident.events);
}

function addEvent(incident: GrowingIncident, event: ClusterEvent): void {
  const { events, openFaults, hasRecoveredByResource } = incident;
  events.push(event);
  incident.lastEventAt = event.time;
  if (isFailure(event)) incident.lastFailureAt = event.time;
  if (beginsLastingFault(event)) openFaults.add(event);
  if (event.kind === 'failed' || event.kind === 'unavailable')
    hasRecoveredByResource.set(event.resource, false);
  if (
    (event.kind === 'started' || event.kind === 'available') &&
    hasRecoveredByResource.has(event.resource)
  )
    hasRecoveredByResource.set(event.resource, true);
}

/** If the event shows that a switchover has failed, adds the demotion with which it began. */
function addDemotionBeforeFailure(
  { events }: GrowingIncident,
  event: ClusterEvent,
  demotionByResource: Map<string, ClusterEvent>,
): void {
  if (event.kind !== 'failed' && event.kind !== 'unavailable') return;
  const demotion = demotionByResource.get(event.resource);
  demotionByResource.delete(event.resource);
  if (!demotion || getBeginning(event) - demotion.time >= QUIET_PERIOD_MS) return;
  events.splice(events.filter(({ time }) => time < demotion.time).length, 0, demotion);
}

const isFailure = (event: ClusterEvent): boolean =>
  getEventImportance(event) >= FAILURE_IMPORTANCE;

const beginsLastingFault = (event: ClusterEvent): boolean =>
  isNodeDeparture(event) ||
  (event.kind === 'quorum' && !event.quorate && !event.from) ||
  (event.kind === 'down' && !event.from) ||
  (event.kind === 'note' && event.ends === undefined);

/**
 * Whether an event belongs to the latest incident. It does if it follows soon, unless the cluster
 * had recovered from a failure, and the event is the beginning of another one.
 */
function continuesIncident(
  event: ClusterEvent,
  incident: GrowingIncident,
  isRecovery: boolean,
): boolean {
  const {
    lastEventAt,
    lastFailureAt = event.time,
    openFaults,
    hasRecoveredByResource,
  } = incident;
  // The first failure of a crash loop is kept, and the note stands for the events after it.
  if (event.kind === 'evicted' && hasRecoveredByResource.has(event.resourceId ?? ''))
    return true;
  if (event.time - lastEventAt >= QUIET_PERIOD_MS) return false;
  const isSecondOutage =
    !isRecovery &&
    getEventImportance(event) >= 2 &&
    event.time - lastEventAt >= MIN_HEALTHY_MS &&
    event.time - lastFailureAt > RECURRENCE_WINDOW_MS &&
    // The absence of a removed node ends without a return.
    [...openFaults].every(
      (fault) => isNodeDeparture(fault) && (fault.until ?? Infinity) < event.time,
    ) &&
    !(event.kind === 'failed' && hasRecoveredByResource.has(event.resource)) &&
    hasRecoveredByResource.values().every(Boolean);
  return !isSecondOutage;
}

/** Whether `event` ends the fault that began with `earlier`, however long that took. */
function isRecoveryFrom(event: ClusterEvent, earlier: ClusterEvent): boolean {
  switch (event.kind) {
    case 'quorum':
      return event.quorate && earlier.kind === 'quorum';
    case 'up':
      return earlier.kind === 'down';
    case 'pause':
      // A paused node reports the scheduling delay only when it resumes.
      return (
        isNodeDeparture(earlier) &&
        Math.abs(event.time - (earlier.until ?? 0)) < RESUME_WINDOW_MS
      );
    case 'note':
      return earlier.kind === 'note' && event.ends === earlier.text;
    case 'membership':
      return isNodeDeparture(earlier) && isReturnFrom(event, earlier);
    default:
      return false;
  }
}
