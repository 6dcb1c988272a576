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
import type { Node } from '../model/node.ts';
import { toLocalTime } from './clock-offset.ts';
import type { History } from './derive-events.ts';
import { DELAY } from './rings.ts';

/** Before version 0.6.0, several exporters told of one end, each with its own date. */
const NEAR = 180_000;

/** What follows from the stays, and all else: each thing once, and the newest first. */
export function compose(
  { ends, joins, quorums, clocks }: History,
  changes: Iterable<ClusterEvent>,
  self: Node | undefined,
): readonly ClusterEvent[] {
  const others = [...joins, ...quorums];
  const told = [...changes]
    .map((change) =>
      // All pages have the same words for it.
      self && /^(links|pause)$/.test(change.kind)
        ? { from: { ...self, time: change.time }, ...change }
        : change,
    )
    .map((change) => toLocalTime(change, clocks))
    .filter((change) => !others.some((other) => isSame(change, other)));
  return newestFirst([...withOld(withoutEchoes(told), ends), ...others]);
}

export const newestFirst = (changes: readonly ClusterEvent[]): ClusterEvent[] =>
  [...changes].reverse().sort((a, b) => b.time - a.time);

const isSame = (a: ClusterEvent, b: ClusterEvent): boolean =>
  Math.abs(a.time - b.time) < DELAY && `${describeEvent(a)}` === `${describeEvent(b)}`;

/** Proxmox VE dates nothing, so each exporter tells when it has seen a guest start. */
function withoutEchoes(changes: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const last = new Map<string, ClusterEvent>();
  return newestFirst(changes)
    .reverse()
    .filter((change) => {
      if (!('resource' in change)) return true;
      const before = last.get(change.resource);
      last.set(change.resource, change);
      return !before || !isSame(before, change);
    });
}

/** Before version 0.6.0, exporters told how they thought that a node went. */
function withOld(
  told: readonly ClusterEvent[],
  ends: readonly NodeDeparture[],
): readonly ClusterEvent[] {
  const known = [...ends];
  for (const end of told
    .filter(isNodeDeparture)
    .sort((a, b) => rankOf(b) - rankOf(a))) {
    const index = known.findIndex(
      (each) =>
        getDepartedNode(each).id === getDepartedNode(end).id &&
        Math.abs(each.time - end.time) < NEAR,
    );
    const same = known[index];
    if (!same) known.push(end);
    // Only the node itself knows that.
    else if (isNodeFailure(same) && isNodeFailure(end) && end.died)
      known[index] = { ...same, died: true, pressure: end.pressure };
  }
  return [...told.filter((change) => !isNodeDeparture(change)), ...known];
}

/** Who heard a goodbye knows most. */
const rankOf = (end: NodeDeparture): number =>
  getDepartureKind(end) === 'shutDown' ? 8 : getImportance(end);
