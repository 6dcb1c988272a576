import { bootId } from './clock.ts';
import type { MembershipRecord } from './membership-record.ts';

/** A membership, as all who saw it tell it. */
export interface Ring
  extends Pick<MembershipRecord, 'ring' | 'members' | 'quorate' | 'from'> {
  readonly name: string;
  /** Its place among all. */
  readonly order: number;
  readonly to: number;
  readonly stays: readonly MembershipRecord[];
  /** Those of the nodes that tell it. */
  readonly boots: readonly string[];
}

export const has = (node: number) => (ring: Ring) => ring.members.includes(node);

/** Some node was in both, in the same boot. */
export const isShared = (a: Ring, b: Ring): boolean =>
  a.boots.some((boot) => b.boots.includes(boot));

/** A larger difference is one between the clocks. */
export const DELAY = 30_000;

/**
 * The memberships in their order, by the clock of this boot, and how far the clock of
 * each other boot is ahead of it.
 */
export function ringsOf(all: readonly MembershipRecord[]) {
  const groups = byMembership(all);
  const clocks = new Map<string, number>();
  /** All members see a membership begin at the same moment. */
  const compare = (stays: readonly MembershipRecord[], time: number) => {
    for (const { boot, from, late } of stays)
      if (!late) clocks.set(boot, Math.abs(from - time) > DELAY ? from - time : 0);
  };
  for (const stays of groups.values()) {
    const own = stays.find((stay) => stay.boot === bootId && !stay.late);
    if (own) compare(stays, own.from);
  }
  /** Until when each node was in the membership before. */
  const ends = new Map<number, number>();
  const rings = Array.from(groups, ([name, stays], order): Ring => {
    const from = dateOf(stays, clocks, ends);
    const unknown = stays.filter((stay) => !clocks.has(stay.boot));
    compare(unknown, from);
    for (const { by, lasted } of stays) ends.set(by, from + lasted);
    return {
      ...stays[0],
      name,
      order,
      quorate: stays.some(({ quorate }) => quorate),
      from,
      to: from + Math.max(...stays.map(({ lasted }) => lasted)),
      stays,
      boots: stays.map(({ boot }) => boot),
    };
  });
  return { rings, clocks };
}

function byMembership(all: readonly MembershipRecord[]) {
  const groups = new Map<string, [MembershipRecord, ...MembershipRecord[]]>();
  const sorted = all
    .filter((stay) => isInOrder(stay, all))
    .sort((a, b) => a.ring - b.ring || a.former - b.former || b.by - a.by);
  for (const stay of sorted) {
    const name = `${stay.ring}/${stay.former}`;
    groups.set(name, [stay, ...(groups.get(name) ?? [])]);
  }
  return groups;
}

/**
 * A Corosync that has lost its folder counts from the beginning, until it meets the
 * others. Until then, it would seem to be in a boot that ended long ago.
 */
function isInOrder(stay: MembershipRecord, all: readonly MembershipRecord[]): boolean {
  if (stay.members.length > 1 || stay.ring === 0) return true;
  const later = all.filter(({ by, ring }) => by === stay.by && ring > stay.ring);
  const own = later.filter((each) => each.boot === stay.boot);
  const end =
    stay.boot === bootId ? Infinity : Math.max(...own.map(({ ring }) => ring));
  return later.every((each) => each.boot === stay.boot || each.ring >= end);
}

/**
 * One wrong clock among several does not matter, and neither does one that is behind the
 * end of what its node saw before.
 */
function dateOf(
  stays: readonly MembershipRecord[],
  clocks: ReadonlyMap<string, number>,
  ends: ReadonlyMap<number, number>,
): number {
  const isSeen = stays.some(({ late }) => !late);
  const witnesses = stays.filter(({ late }) => !(late && isSeen));
  const earliest = ({ by }: MembershipRecord) => ends.get(by) ?? 0;
  const possible = witnesses.flatMap((stay) => {
    const time = stay.from - (clocks.get(stay.boot) ?? 0);
    return time > earliest(stay) - DELAY ? time : [];
  });
  const times = possible.length > 0 ? possible : witnesses.map(earliest);
  // If nobody saw it begin, the first exporter that started is nearest to that.
  return times.sort((a, b) => a - b).at(isSeen ? (times.length - 1) / 2 : 0) as number;
}
