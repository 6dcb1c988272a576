import type { ClusterState } from '../health/state.ts';
import {
  type ClusterEvent,
  describeEvent,
  getDepartedNode,
  getDepartureKind,
  getImportance,
  isNodeDeparture,
  isNodeFailure,
  type NodeDeparture,
} from '../model/event.ts';
import type { ResourceManager } from '../model/service.ts';
import { formatList, formatListWithVerb, pluralize } from '../util/text.ts';
import { describeDowntime } from './downtime.ts';

/** Changes that belong together: a failure, what it led to, and how it ended. */
export interface Incident {
  /** The worst that happened, and when. */
  readonly title: string;
  readonly time: number;
  readonly level: 'bad' | 'warning' | '';
  /** Such as "web away for 25 s". */
  readonly cost: string;
  /** The oldest first. */
  readonly lines: readonly Line[];
  /** So many lines are left out. */
  readonly more: number;
  /** From 0 to 7. */
  readonly importance: number;
}

interface Line {
  readonly time: number;
  readonly text: string;
  readonly detail: string | undefined;
  readonly importance: number;
}

/** After this time without a change, an incident is over. */
const QUIET = 10 * 60_000;
const MINUTE = 60_000;
const DAY = 24 * 3_600_000;
const MAX_LINES = 12;
/** What several nodes do within this time is one line. */
const TOGETHER = 120_000;
/** Links that fail within this time do so for one reason. */
const MOMENT = 10_000;

/** node2 before node10. Intl.Collator would do it, and keep 3 MB of memory. */
const byNumber = (a: string, b: string): number => (padded(a) < padded(b) ? -1 : 1);
const padded = (name: string): string =>
  name.replace(/\d+/g, (digits) => digits.padStart(20, '0'));

/** A title names everybody. */
const allOf = (names: readonly string[]): string =>
  [...names]
    .sort(byNumber)
    .join(', ')
    .replace(/, ([^,]+)$/, ' and $1');

/** The incidents of the cluster, the newest first. */
export function groupIncidents(
  state: ClusterState,
  manager: ResourceManager,
): readonly Incident[] {
  const incidents: ClusterEvent[][] = [];
  for (const change of [...state.changes].reverse()) {
    if (!isWorthTelling(change, manager)) continue;
    const last = incidents.at(-1);
    if (last && belongsTo(change, last)) last.push(change);
    // That a service has started, or a node is back, is no news by itself.
    else if (getImportance(change) > 1) incidents.push([change]);
  }
  return incidents.reverse().map((changes) => summarize(changes, state, manager));
}

/** The newest of the worst ones of the last day, or of all if that was quiet. */
export function findWorstIncident(
  incidents: readonly Incident[],
  now: number,
): Incident | undefined {
  const lately = incidents.filter(({ time }) => now - time < DAY);
  const all = lately.length > 0 ? lately : incidents;
  const most = Math.max(...all.map(({ importance }) => importance));
  return all.find(({ importance }) => importance === most);
}

/** When one instance of a clone moves, the others go on. Fence devices need not run. */
function isWorthTelling(change: ClusterEvent, { services }: ResourceManager): boolean {
  if (!/^(started|promoted|stopped|demoted)$/.test(change.kind)) return true;
  return services
    .flatMap(({ parts }) => parts)
    .some(
      ({ id, recoveryEvent: back }) =>
        back && 'resource' in change && id === change.resource,
    );
}

function belongsTo(change: ClusterEvent, incident: readonly ClusterEvent[]): boolean {
  const { time } = incident.at(-1) as ClusterEvent;
  return change.time - time < QUIET || incident.some((each) => ends(change, each));
}

/** Whether something is whole again, however long that took. */
function ends(change: ClusterEvent, before: ClusterEvent): boolean {
  if (change.kind === 'quorum') return change.quorate && before.kind === 'quorum';
  if (change.kind === 'up') return before.kind === 'down';
  // A node that stood still notices that when it goes on.
  if (change.kind === 'pause')
    return (
      isNodeDeparture(before) && Math.abs(change.time - (before.until ?? 0)) < MINUTE
    );
  if (change.kind === 'note')
    return before.kind === 'note' && change.ends === before.text;
  if (change.kind !== 'membership' || !isNodeDeparture(before)) return false;
  return change.joined.some(({ id }) => id === getDepartedNode(before).id);
}

function summarize(
  changes: readonly ClusterEvent[],
  state: ClusterState,
  { services }: ResourceManager,
): Incident {
  const { nodes, tokenTimeout } = state.configuration ?? {};
  const size = nodes?.length;
  // Then nobody needs quorum.
  const isOff = wereOff(changes, size);
  const all = groupsIn(changes).map((group): Line => {
    const [{ time, kind }] = group;
    const [, rank, detail] = describeEvent(group[0]);
    const importance = isOff && kind === 'quorum' ? 1 : rank;
    return { time, text: textOf(group, size), detail, importance };
  });
  const counted = countSame(all).sort((a, b) => b.importance - a.importance);
  const lines = all.length > MAX_LINES ? counted : all;
  const { text, time, importance } = titleIn(counted, changes, size);
  const away = describeDowntime(changes, { ...state, services, tokenTimeout });
  return {
    title: text,
    time,
    importance,
    level: importance > 3 ? 'bad' : importance === 3 ? 'warning' : '',
    cost: [away, missingSince(changes, state)].filter(Boolean).join(', '),
    lines: lines.slice(0, MAX_LINES).sort((a, b) => a.time - b.time),
    more: Math.max(0, lines.length - MAX_LINES),
  };
}

/** All nodes were gone at the same time, and none had failed. */
function wereOff(changes: readonly ClusterEvent[], nodes: number | undefined): boolean {
  const ends = changes.filter(isNodeDeparture).filter((end) => !isNodeFailure(end));
  const goneAt = (moment: number) =>
    ends.filter(({ time, until = Infinity }) => time <= moment && moment < until);
  return ends.some(
    ({ time }) =>
      new Set(goneAt(time).map((end) => getDepartedNode(end).id)).size === nodes,
  );
}

type Group = [ClusterEvent, ...ClusterEvent[]];

/**
 * What several nodes did at about the same time is one group, which becomes one line.
 */
function groupsIn(changes: readonly ClusterEvent[]): readonly Group[] {
  const groups: Group[] = [];
  for (const change of changes) {
    const group = groups.find((each) =>
      each.every((before) => belongTogether(before, change)),
    );
    if (group) group.push(change);
    else groups.push([change]);
  }
  return groups;
}

function belongTogether(before: ClusterEvent, change: ClusterEvent): boolean {
  const delay = change.time - before.time;
  if (before.kind === 'links' && change.kind === 'links')
    return before.connected === change.connected && delay < MOMENT;
  return (
    isNodeDeparture(before) &&
    isNodeDeparture(change) &&
    delay < TOGETHER &&
    getDepartureKind(before) === getDepartureKind(change) &&
    getDepartedNode(before).id !== getDepartedNode(change).id &&
    // If each node goes when the one before is back, they are never all off.
    change.time < (before.until ?? Infinity)
  );
}

/** Such as "node1 and node3 died", or "All 3 nodes died". */
function textOf(group: Group, nodes: number | undefined): string {
  const [first] = group;
  if (first.kind === 'links') return linksIn(group, first.connected);
  if (group.length === 1) return describeEvent(first)[0];
  const names = group.filter(isNodeDeparture).map((end) => getDepartedNode(end).name);
  const deed = getDepartureKind(first as NodeDeparture).replace(/^was /, 'were ');
  return group.length === nodes
    ? `${nodes === 2 ? 'Both' : `All ${nodes}`} nodes ${deed}`
    : `${allOf(names)} ${deed}`;
}

/** Both ends tell of a link. If all links have one end in common, that is to blame. */
function linksIn(group: readonly ClusterEvent[], connected: boolean): string {
  const links = group.filter((change) => change.kind === 'links');
  const pairs = links.flatMap(({ from, node, others }) =>
    [node, ...others].map(({ name }) => [name, from?.name ?? name]),
  );
  const names = [...new Set(pairs.flat())];
  const ends = names.filter((name) => pairs.every((pair) => pair.includes(name)));
  const numbers = [...new Set(links.flatMap((link) => link.numbers))].sort();
  const which = `${pluralize('Link', numbers.length)} ${formatList(numbers.map(String))}`;
  const where = ends.length === 1 ? `to ${ends[0]}` : `between ${allOf(names)}`;
  return `${which} ${where} ${connected ? 'up' : 'down'}`;
}

/** If there is much to tell, the same text stands there once. */
function countSame(lines: readonly Line[]): Line[] {
  return [...new Set(lines.map(({ text }) => text))].map((text) => {
    const same = lines.filter((line) => line.text === text);
    const [first, last] = [same[0] as Line, same.at(-1) as Line];
    const until = new Date(last.time).toISOString().slice(11, 16);
    return same.length === 1
      ? first
      : { ...first, text: `${text}, ${same.length} times until ${until}` };
  });
}

/**
 * The worst line. If nodes went, the title names each of them, and the worst that
 * happened to it.
 */
function titleIn(
  lines: readonly Line[],
  changes: readonly ClusterEvent[],
  nodes: number | undefined,
): Line {
  const worst = lines[0] as Line;
  const ends = changes
    .filter(isNodeDeparture)
    .sort((a, b) => getImportance(a) - getImportance(b));
  const isBad = isNodeFailure(ends.at(-1));
  if (!ends.some((end) => getImportance(end) === worst.importance)) return worst;
  const byNode = new Map(
    ends
      .filter((end) => isNodeFailure(end) === isBad)
      .map((end) => [getDepartedNode(end).id, end]),
  );
  const named = [...byNode.values()];
  const text = [...new Set(named.map(getDepartureKind))]
    .sort()
    .map((deed) => {
      const group = named.filter((end) => getDepartureKind(end) === deed) as Group;
      // One after the other is not all at once.
      return textOf(group, groupsIn(group).length === 1 ? nodes : undefined);
    })
    .join(', ');
  // A line that says all of it also knows when, and how often.
  const same = lines.find((line) => line.text.startsWith(text));
  return { ...worst, text, ...same, importance: worst.importance };
}

/** Such as "node2 is not back". */
function missingSince(
  changes: readonly ClusterEvent[],
  { members, configuration, changes: all }: ClusterState,
): string {
  const missing = configuration?.nodes.flatMap(({ id, name }) => {
    const last = all.find(
      (change) => isNodeDeparture(change) && getDepartedNode(change).id === id,
    );
    return last && changes.includes(last) && members?.includes(id) === false
      ? name
      : [];
  });
  return missing?.length ? `${formatListWithVerb(missing)} not back` : '';
}
