import type { Node } from '../report.ts';
import {
  type Change,
  deedOf,
  describe,
  type End,
  importanceOf,
  isEnd,
  isLoss,
  lifeOf,
  redate,
} from './change.ts';
import type { History } from './history.ts';
import { DELAY } from './rings.ts';

/** Before version 0.6.0, several exporters told of one end, each with its own date. */
const NEAR = 180_000;

/** What follows from the stays, and all else: each thing once, and the newest first. */
export function compose(
  { ends, joins, quorums, clocks }: History,
  changes: Iterable<Change>,
  self: Node | undefined,
): readonly Change[] {
  const others = [...joins, ...quorums];
  const told = [...changes]
    .map((change) =>
      // All pages have the same words for it.
      self && /^(links|pause)$/.test(change.kind)
        ? { from: { ...self, time: change.time }, ...change }
        : change,
    )
    .map((change) => redate(change, clocks))
    .filter((change) => !others.some((other) => isSame(change, other)));
  return newestFirst([...withOld(withoutEchoes(told), ends), ...others]);
}

export const newestFirst = (changes: readonly Change[]): Change[] =>
  [...changes].reverse().sort((a, b) => b.time - a.time);

const isSame = (a: Change, b: Change): boolean =>
  Math.abs(a.time - b.time) < DELAY && `${describe(a)}` === `${describe(b)}`;

/** Proxmox VE dates nothing, so each exporter tells when it has seen a guest start. */
function withoutEchoes(changes: readonly Change[]): readonly Change[] {
  const last = new Map<string, Change>();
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
function withOld(told: readonly Change[], ends: readonly End[]): readonly Change[] {
  const known = [...ends];
  for (const end of told.filter(isEnd).sort((a, b) => rankOf(b) - rankOf(a))) {
    const index = known.findIndex(
      (each) =>
        lifeOf(each).id === lifeOf(end).id && Math.abs(each.time - end.time) < NEAR,
    );
    const same = known[index];
    if (!same) known.push(end);
    // Only the node itself knows that.
    else if (isLoss(same) && isLoss(end) && end.died)
      known[index] = { ...same, died: true, pressure: end.pressure };
  }
  return [...told.filter((change) => !isEnd(change)), ...known];
}

/** Who heard a goodbye knows most. */
const rankOf = (end: End): number =>
  deedOf(end) === 'was stopped' ? 8 : importanceOf(end);
