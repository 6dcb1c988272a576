import {
  type ClusterEvent,
  describeEvent,
  formatDepartureVerbPhrase,
  formatLinkNumbers,
  getDepartedNode,
  getDepartureKind,
  getEventImportance,
  isNodeDeparture,
  isNodeFailure,
  type NodeDepartureKind,
} from '../model/event.ts';
import type { Node } from '../model/node.ts';
import type { HaService } from '../model/service.ts';
import { formatListWithIsOrAre } from '../util/text.ts';
import {
  describeServiceDowntimes,
  measureServiceDowntimes,
  type ServiceDowntime,
} from './downtime.ts';

/** A group of related events: a failure, its consequences and the recovery. */
export interface Incident {
  /** Describes the most important event. */
  readonly title: string;
  /** When the event in the title happened. */
  readonly time: number;
  /** How the status page highlights the incident; empty for not at all. */
  readonly level: 'bad' | 'warning' | '';
  /** The impact, such as "web down for 25 s, node2 is still offline". May be empty. */
  readonly impact: string;
  /** When the first event happened. */
  readonly firstEventAt: number;
  /** When the last event so far happened. */
  readonly lastEventAt: number;
  /** Every service that was down because of the incident. */
  readonly downtimes: readonly ServiceDowntime[];
  /** The nodes that left in this incident and have not rejoined. */
  readonly offlineNodeNames: readonly string[];
  /** The complete list of events, oldest first. */
  readonly allLines: readonly IncidentTimelineEntry[];
  /** A short form of `allLines`: its most important entries, oldest first. */
  readonly lines: readonly IncidentTimelineEntry[];
  /** The number of less important entries that were left out of `lines`. */
  readonly omittedLineCount: number;
  /**
   * How serious the incident's most important event is, from 0 (routine) to 7 (a node
   * crashed). See `getEventImportance`.
   */
  readonly importance: number;
}

/** One line in the event list of an incident. It may summarize several similar events. */
export interface IncidentTimelineEntry {
  readonly time: number;
  readonly text: string;
  readonly detail: string | undefined;
  readonly importance: number;
}

/** The part of the cluster state from which incidents are built. */
export interface ClusterStateForIncidents {
  /** The current time, in milliseconds since the epoch. */
  readonly time: number;
  /** The event history, newest first. */
  readonly events: readonly ClusterEvent[];
  /** IDs of the current members; undefined if they are unknown. */
  readonly members?: readonly number[] | undefined;
  readonly configuration?:
    | {
        readonly nodes: readonly Node[];
        readonly tokenTimeoutSeconds?: number | undefined;
      }
    | undefined;
}

/**
 * Similar events, such as several nodes crashing together, that are shown as one line of an
 * incident.
 */
type EventGroup = [ClusterEvent, ...ClusterEvent[]];

/** An incident ends after this long without an event. */
const QUIET_PERIOD_MS = 10 * 60_000;
/**
 * The time within which nodes that leave in the same way, such as by crashing, are shown as
 * one line of an incident.
 */
const DEPARTURE_WINDOW_MS = 120_000;
/**
 * The time within which link changes are assumed to have one cause, and are shown as one line
 * of an incident.
 */
const LINK_WINDOW_MS = 10_000;
/**
 * The longest time between a node's return and a Corosync scheduling delay for which the
 * delay is put in the same incident as the node's outage.
 */
const RESUME_WINDOW_MS = 60_000;
const DAY_MS = 24 * 3_600_000;
const MAX_LINES = 12;

/** Events in which a resource starts or stops serving without a failure. */
const RESOURCE_TRANSITIONS: ReadonlySet<ClusterEvent['kind']> = new Set([
  'started',
  'promoted',
  'stopped',
  'demoted',
]);

/** The order in which a title lists the ways in which nodes left. */
const TITLE_ORDER: readonly NodeDepartureKind[] = [
  'crashed',
  'left',
  'leftUnexpectedly',
  'isolated',
  'shutDown',
];

/** Groups the event history into incidents, newest first. */
export function groupEventsIntoIncidents(
  input: ClusterStateForIncidents,
  { services }: { readonly services: readonly HaService[] },
): readonly Incident[] {
  const incidents: ClusterEvent[][] = [];
  for (const event of [...input.events].reverse()) {
    if (!isRelevant(event, services)) continue;
    const latest = incidents.at(-1);
    if (latest && belongsToIncident(event, latest)) latest.push(event);
    // A resource that starts, or a node that joins, does not open an incident.
    else if (getEventImportance(event) > 1) incidents.push([event]);
  }
  return incidents.reverse().map((events) => summarize(events, input, services));
}

/**
 * Returns the most important incident of the last 24 hours, or of the whole history if
 * there was none in that time. Of equally important incidents, the newest wins.
 */
export function findWorstIncident(
  incidents: readonly Incident[],
  now: number,
): Incident | undefined {
  const recent = incidents.filter(({ time }) => now - time < DAY_MS);
  const candidates = recent.length > 0 ? recent : incidents;
  const highest = Math.max(...candidates.map(({ importance }) => importance));
  return candidates.find(({ importance }) => importance === highest);
}

/**
 * Whether an event belongs in the list of incidents. Resource starts and stops do only if
 * they interrupt a service: when one instance of a clone moves, the others keep serving, and
 * a fence device works without being started.
 */
function isRelevant(event: ClusterEvent, services: readonly HaService[]): boolean {
  if (!RESOURCE_TRANSITIONS.has(event.kind)) return true;
  const resource = 'resource' in event ? event.resource : undefined;
  return services.some(({ parts }) =>
    parts.some(({ id, recoveryEvent }) => recoveryEvent && id === resource),
  );
}

function belongsToIncident(
  event: ClusterEvent,
  incident: readonly ClusterEvent[],
): boolean {
  const { time } = incident.at(-1) as ClusterEvent;
  return (
    event.time - time < QUIET_PERIOD_MS ||
    incident.some((earlier) => isRecoveryFrom(event, earlier))
  );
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
      return (
        isNodeDeparture(earlier) &&
        event.joined.some(({ id }) => id === getDepartedNode(earlier).id)
      );
    default:
      return false;
  }
}

function summarize(
  events: readonly ClusterEvent[],
  input: ClusterStateForIncidents,
  services: readonly HaService[],
): Incident {
  const clusterSize = input.configuration?.nodes.length;
  // A cluster that was shut down completely does not need quorum.
  const ignoresQuorum = wasClusterShutDown(events, clusterSize);
  const allLines = groupSimilarEvents(events).map((group): IncidentTimelineEntry => {
    const [first] = group;
    const [, detail] = describeEvent(first);
    return {
      time: first.time,
      text: describeGroup(group, clusterSize),
      detail,
      importance:
        ignoresQuorum && first.kind === 'quorum' ? 1 : getEventImportance(first),
    };
  });
  const ranked = collapseRepeats(allLines).sort((a, b) => b.importance - a.importance);
  const lines = allLines.length > MAX_LINES ? ranked : allLines;
  const { text, time, importance } = chooseTitle(ranked, events, clusterSize);
  const downtimes = measureServiceDowntimes(events, {
    services,
    events: input.events,
    now: input.time,
    tokenTimeoutSeconds: input.configuration?.tokenTimeoutSeconds ?? 0,
  });
  const offlineNodeNames = listOfflineNodeNames(events, input);
  const offline =
    offlineNodeNames.length > 0 &&
    `${formatListWithIsOrAre(offlineNodeNames)} still offline`;
  return {
    title: text,
    time,
    importance,
    level: importance > 3 ? 'bad' : importance === 3 ? 'warning' : '',
    impact: [describeServiceDowntimes(downtimes), offline].filter(Boolean).join(', '),
    firstEventAt: events[0]?.time ?? time,
    lastEventAt: events.at(-1)?.time ?? time,
    downtimes,
    offlineNodeNames,
    allLines,
    lines: lines.slice(0, MAX_LINES).sort((a, b) => a.time - b.time),
    omittedLineCount: Math.max(0, lines.length - MAX_LINES),
  };
}

/** Whether all nodes were offline at the same time, and none of them had failed. */
function wasClusterShutDown(
  events: readonly ClusterEvent[],
  clusterSize: number | undefined,
): boolean {
  const shutdowns = events
    .filter(isNodeDeparture)
    .filter((each) => !isNodeFailure(each));
  const countOfflineAt = (moment: number) =>
    new Set(
      shutdowns
        .filter(({ time, until = Infinity }) => time <= moment && moment < until)
        .map((shutdown) => getDepartedNode(shutdown).id),
    ).size;
  return shutdowns.some(({ time }) => countOfflineAt(time) === clusterSize);
}

/**
 * Groups similar events that happened at about the same time: nodes that left in the same
 * way, or links that all went down or all came up.
 */
function groupSimilarEvents(events: readonly ClusterEvent[]): readonly EventGroup[] {
  const groups: EventGroup[] = [];
  for (const event of events) {
    const group = groups.find((candidate) =>
      candidate.every((earlier) => canShareLine(earlier, event)),
    );
    if (group) group.push(event);
    else groups.push([event]);
  }
  return groups;
}

function canShareLine(earlier: ClusterEvent, event: ClusterEvent): boolean {
  const delayMs = event.time - earlier.time;
  if (earlier.kind === 'links' && event.kind === 'links')
    return earlier.connected === event.connected && delayMs < LINK_WINDOW_MS;
  return (
    isNodeDeparture(earlier) &&
    isNodeDeparture(event) &&
    delayMs < DEPARTURE_WINDOW_MS &&
    getDepartureKind(earlier) === getDepartureKind(event) &&
    getDepartedNode(earlier).id !== getDepartedNode(event).id &&
    // In a rolling reboot, each node leaves after the previous one has rejoined.
    event.time < (earlier.until ?? Infinity)
  );
}

/**
 * Returns one line of text for a group of similar events, such as "node1 and node3 crashed"
 * or "All 3 nodes crashed".
 */
function describeGroup(group: EventGroup, clusterSize: number | undefined): string {
  const [first] = group;
  if (first.kind === 'links') return describeLinkGroup(group, first.connected);
  if (group.length === 1 || !isNodeDeparture(first)) return describeEvent(first)[0];
  const phrase = formatDepartureVerbPhrase(getDepartureKind(first), group.length);
  if (group.length === clusterSize)
    return `${clusterSize === 2 ? 'Both' : `All ${clusterSize}`} nodes ${phrase}`;
  const names = group.filter(isNodeDeparture).map((each) => getDepartedNode(each).name);
  return `${formatAllNames(names)} ${phrase}`;
}

/**
 * Returns one line of text for a group of link events, which both ends of a link report. If
 * all the links have one end in common, that node is the likely cause, and the only one that
 * is named.
 */
function describeLinkGroup(group: readonly ClusterEvent[], connected: boolean): string {
  const events = group.filter((event) => event.kind === 'links');
  const pairs = events.flatMap(({ from, node, others }) =>
    [node, ...others].map(({ name }) => [name, from?.name ?? name]),
  );
  const names = [...new Set(pairs.flat())];
  const commonEnds = names.filter((name) => pairs.every((pair) => pair.includes(name)));
  const numbers = [...new Set(events.flatMap((event) => event.numbers))].sort();
  const location =
    commonEnds.length === 1
      ? `to ${commonEnds[0]}`
      : `between ${formatAllNames(names)}`;
  return `${formatLinkNumbers(numbers)} ${location} ${connected ? 'up' : 'down'}`;
}

/** Replaces lines that read the same with one line that has a count. */
function collapseRepeats(
  lines: readonly IncidentTimelineEntry[],
): IncidentTimelineEntry[] {
  return [...new Set(lines.map(({ text }) => text))].map((text) => {
    const repeats = lines.filter((line) => line.text === text);
    const first = repeats[0] as IncidentTimelineEntry;
    if (repeats.length === 1) return first;
    const last = repeats.at(-1) as IncidentTimelineEntry;
    const until = new Date(last.time).toISOString().slice(11, 16);
    return { ...first, text: `${text}, ${repeats.length} times until ${until}` };
  });
}

/**
 * Chooses the title of an incident, which is its most important line. If that line is about a
 * node that left, the title names every such node, with the worst that happened to it.
 */
function chooseTitle(
  rankedLines: readonly IncidentTimelineEntry[],
  events: readonly ClusterEvent[],
  clusterSize: number | undefined,
): IncidentTimelineEntry {
  const worst = rankedLines[0] as IncidentTimelineEntry;
  const departures = events
    .filter(isNodeDeparture)
    .sort((a, b) => getEventImportance(a) - getEventImportance(b));
  if (!departures.some((each) => getEventImportance(each) === worst.importance))
    return worst;
  // If any node failed, the title omits the nodes that were shut down.
  const hasFailure = isNodeFailure(departures.at(-1));
  const worstByNode = new Map(
    departures
      .filter((departure) => isNodeFailure(departure) === hasFailure)
      .map((departure) => [getDepartedNode(departure).id, departure]),
  );
  const text = TITLE_ORDER.flatMap((kind) => {
    const group = [...worstByNode.values()].filter(
      (departure) => getDepartureKind(departure) === kind,
    );
    if (group.length === 0) return [];
    // "All nodes" is reserved for nodes that were offline at the same time.
    const isSimultaneous = groupSimilarEvents(group).length === 1;
    return describeGroup(group as EventGroup, isSimultaneous ? clusterSize : undefined);
  }).join(', ');
  // A line that already reads like the title also has the right time and the count.
  const sameLine = rankedLines.find((line) => line.text.startsWith(text));
  return { ...worst, text, ...sameLine, importance: worst.importance };
}

/** Names the nodes that left in this incident and have not rejoined. */
function listOfflineNodeNames(
  events: readonly ClusterEvent[],
  { members, configuration, events: changes }: ClusterStateForIncidents,
): readonly string[] {
  const offline = (configuration?.nodes ?? []).filter(({ id }) => {
    const lastDeparture = changes.find(
      (event) => isNodeDeparture(event) && getDepartedNode(event).id === id,
    );
    return (
      lastDeparture && events.includes(lastDeparture) && members?.includes(id) === false
    );
  });
  return offline.map(({ name }) => name);
}

/**
 * Joins names as "a, b and c" in natural order, with node2 before node10. Unlike
 * `formatList`, it never shortens the list.
 */
function formatAllNames(names: readonly string[]): string {
  // Intl.Collator could sort numerically, but would keep 3 MB of memory.
  const padNumbers = (name: string) =>
    name.replace(/\d+/g, (digits) => digits.padStart(20, '0'));
  return [...names]
    .sort((a, b) => (padNumbers(a) < padNumbers(b) ? -1 : 1))
    .join(', ')
    .replace(/, ([^,]+)$/, ' and $1');
}
