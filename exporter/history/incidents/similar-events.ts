import { explainAbsence } from '../../model/absence.ts';
import {
  type ClusterEvent,
  getAbsence,
  getDepartedNode,
  getDepartureKind,
  getReturnTime,
  isNodeDeparture,
} from '../../model/event.ts';
import { describeEvent, formatLinkNumbers } from '../../model/event-text.ts';

/** Similar events, such as several nodes crashing together, that share one entry of an incident. */
export type SimilarEventGroup = [ClusterEvent, ...ClusterEvent[]];

/**
 * The time within which nodes that leave in the same way, such as by crashing, are shown as
 * one line of an incident.
 */
const DEPARTURE_WINDOW_MS = 60_000;
/**
 * The time within which link changes are assumed to have one cause, and are shown as one line
 * of an incident.
 */
const LINK_WINDOW_MS = 10_000;
/**
 * The time within which two departures without a clean shutdown share a line, if other nodes
 * have seen both. Those are dated exactly, instead of by a heartbeat.
 */
const WITNESSED_FAILURE_WINDOW_MS = 20_000;

/** The events in which the cluster recovers the resources of a node. */
const FAILOVER_STEPS: ReadonlySet<ClusterEvent['kind']> = new Set([
  'fenced',
  'started',
  'promoted',
]);

/**
 * Groups similar events that happened at about the same time: nodes that left in the same
 * way, or links that all went down or all came up.
 */
export function groupSimilarEvents(
  events: readonly ClusterEvent[],
): readonly SimilarEventGroup[] {
  const groups: SimilarEventGroup[] = [];
  let extensible: SimilarEventGroup[] = [];
  for (const event of events) {
    // A shared entry has the time of its first event, which would list a node as having left
    // before a failover in which it took part.
    if (FAILOVER_STEPS.has(event.kind))
      extensible = extensible.filter((group) => !group.every(isWitnessedFailure));
    // Likewise, a node that has seen the loss of quorum was stopped after it.
    if (event.kind === 'quorum')
      extensible = extensible.filter(([first]) => first.kind !== 'membership');
    const canShare = event.kind === 'links' || isNodeDeparture(event);
    const existing =
      canShare &&
      extensible.find((group) =>
        group.every((earlier) => canShareEntry(earlier, event)),
      );
    if (existing) {
      existing.push(event);
      continue;
    }
    const group: SimilarEventGroup = [event];
    groups.push(group);
    if (canShare) extensible.push(group);
  }
  return groups;
}

/** Whether other nodes saw a node leave without a clean shutdown. */
const isWitnessedFailure = (event: ClusterEvent): boolean =>
  isNodeDeparture(event) &&
  getDepartureKind(event) !== 'shutDown' &&
  event.ring !== undefined;

function canShareEntry(earlier: ClusterEvent, event: ClusterEvent): boolean {
  const delayMs = event.time - earlier.time;
  if (earlier.kind === 'links' && event.kind === 'links')
    return earlier.connected === event.connected && delayMs < LINK_WINDOW_MS;
  const areWitnessedFailures = [earlier, event].every(isWitnessedFailure);
  return (
    isNodeDeparture(earlier) &&
    isNodeDeparture(event) &&
    delayMs <
      (areWitnessedFailures ? WITNESSED_FAILURE_WINDOW_MS : DEPARTURE_WINDOW_MS) &&
    explainAbsence(getAbsence(earlier)).describe('') ===
      explainAbsence(getAbsence(event)).describe('') &&
    getDepartedNode(earlier).id !== getDepartedNode(event).id &&
    // In a rolling reboot, each node leaves after the previous one is back.
    event.time < getReturnTime(earlier)
  );
}

/**
 * Returns one line of text for a group of similar events, such as "node1 and node3 crashed"
 * or "All 3 nodes crashed".
 */
export function describeSimilarEventGroup(
  group: SimilarEventGroup,
  clusterSize: number | undefined,
): string {
  const [first] = group;
  if (first.kind === 'links') return describeLinkGroup(group, first.connected);
  if (group.length === 1 || !isNodeDeparture(first)) return describeEvent(first)[0];
  const { describe } = explainAbsence(getAbsence(first));
  if (group.length === clusterSize) {
    const nodes = clusterSize === 2 ? 'both nodes' : `all ${clusterSize} nodes`;
    return describe(nodes, group.length).replace(/^./, (first) => first.toUpperCase());
  }
  const names = group.filter(isNodeDeparture).map((each) => getDepartedNode(each).name);
  return describe(formatAllNames(names), group.length);
}

/**
 * Returns one line of text for a group of link events, which both ends of a link report. It
 * names both ends, because a link event does not show which of them is at fault.
 */
function describeLinkGroup(group: readonly ClusterEvent[], connected: boolean): string {
  const events = group.filter((event) => event.kind === 'links');
  const pairs = events.flatMap(({ from, node, others }) =>
    [node, ...others].map(({ name }) => [name, from?.name ?? name]),
  );
  const names = [...new Set(pairs.flat())];
  const commonEnds = names.filter((name) => pairs.every((pair) => pair.includes(name)));
  const numbers = [...new Set(events.flatMap((event) => event.numbers))].sort();
  const otherEnds = names.filter((name) => name !== commonEnds[0]);
  const location =
    commonEnds.length === 1 && otherEnds.length > 0
      ? `from ${commonEnds[0]} to ${formatAllNames(otherEnds)}`
      : `${names.length > 1 ? 'between' : 'to'} ${formatAllNames(names)}`;
  return `${formatLinkNumbers(numbers)} ${location} ${connected ? 'up' : 'down'}`;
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
