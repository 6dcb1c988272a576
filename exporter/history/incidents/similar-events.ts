import { explainAbsence } from '../../model/absence.ts';
import {
  type ClusterEvent,
  getAbsence,
  getDepartedNode,
  isNodeDeparture,
} from '../../model/event.ts';
import { describeEvent, formatLinkNumbers } from '../../model/event-text.ts';
import { capitalize } from '../../util/text.ts';

/** Similar events, such as several nodes crashing together, that share one entry of an incident. */
export type SimilarEventGroup = [ClusterEvent, ...ClusterEvent[]];

/** How far apart the nodes can notice the same change of a link. */
const LINK_WINDOW_MS = 10_000;

/**
 * Groups the events that one line can describe truthfully: nodes that left at the same moment
 * and in the same way, or the same links of one node that all went down or all came up.
 */
export function groupSimilarEvents(
  events: readonly ClusterEvent[],
): readonly SimilarEventGroup[] {
  const groups: SimilarEventGroup[] = [];
  let extensible: SimilarEventGroup[] = [];
  for (const event of events) {
    // A link that changes back and forth keeps its order.
    if (event.kind === 'links')
      extensible = extensible.filter(
        ([first]) => first.kind !== 'links' || first.connected === event.connected,
      );
    const canShare = event.kind === 'links' || isNodeDeparture(event);
    const existing =
      canShare && extensible.find((group) => canShareEntry(group, event));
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

function canShareEntry(group: SimilarEventGroup, event: ClusterEvent): boolean {
  const [first] = group;
  if (first.kind === 'links' && event.kind === 'links')
    return (
      event.time - first.time < LINK_WINDOW_MS &&
      first.numbers.join() === event.numbers.join() &&
      findLinkEnds([...group, event]).common.length > 0
    );
  if (!isNodeDeparture(first) || !isNodeDeparture(event) || first.time !== event.time)
    return false;
  return (
    explainAbsence(getAbsence(first)).describe('') ===
      explainAbsence(getAbsence(event)).describe('') &&
    describeEvent(first)[1] === describeEvent(event)[1]
  );
}

/** Returns the names of the nodes at the ends of some links, and of those that all links share. */
function findLinkEnds(events: readonly ClusterEvent[]): {
  readonly all: readonly string[];
  readonly common: readonly string[];
} {
  const pairs = events
    .filter((event) => event.kind === 'links')
    .flatMap(({ from, node, others }) =>
      [node, ...others].map(({ name }) => [name, from?.name ?? name]),
    );
  const all = [...new Set(pairs.flat())];
  return {
    all,
    common: all.filter((name) => pairs.every((pair) => pair.includes(name))),
  };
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
  // Both ends are named, because a link event does not show which of them is at fault.
  if (first.kind === 'links' && first.from) {
    const { all, common } = findLinkEnds(group);
    const location =
      common.length === 1
        ? `from ${common[0]} to ${formatAllNames(all.filter((name) => name !== common[0]))}`
        : `between ${formatAllNames(all)}`;
    return `${formatLinkNumbers(first.numbers)} ${location} ${first.connected ? 'up' : 'down'}`;
  }
  if (group.length === 1 || !isNodeDeparture(first)) return describeEvent(first)[0];
  const { describe } = explainAbsence(getAbsence(first));
  if (group.length === clusterSize) {
    const nodes = clusterSize === 2 ? 'both nodes' : `all ${clusterSize} nodes`;
    return capitalize(describe(nodes, group.length));
  }
  const names = group.filter(isNodeDeparture).map((each) => getDepartedNode(each).name);
  return describe(formatAllNames(names), group.length);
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
