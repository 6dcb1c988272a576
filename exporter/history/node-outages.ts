import type { MembershipRecord } from './membership-record.ts';
import { has, isShared, type Ring } from './rings.ts';

/** A node was not there. */
export interface Absence extends Pick<MembershipRecord, 'pressure'> {
  readonly node: number;
  /**
   * `away`: the same boot went on. `vanished`: it is not back, or has no exporter.
   * `left`: the same, and nobody with quorum has missed it.
   */
  readonly how: 'stopped' | 'died' | 'away' | 'vanished' | 'left';
  /** Undefined if it is not known, or if only Corosync has ended. */
  readonly boot: string | undefined;
  /** The last membership with it, and the one in which the cluster had it again. */
  readonly last: Ring;
  readonly next: Ring | undefined;
  readonly time: number;
  /** The number of the first membership without it. */
  readonly ring: number | undefined;
  /** When somebody knew of it. */
  readonly noticed: number;
  readonly resources: readonly string[];
  readonly why?: string | undefined;
}

/** What a node told of a membership. */
type Sighting = Ring & { readonly stay: MembershipRecord };

/** Who is fenced was cut off for less. The last sign of life is a bit older. */
const NEAR = 120_000;
const MOMENT = 10_000;

/** When the cluster missed the node, and when it has ended. `cluster` had quorum. */
export function absencesOf(
  node: number,
  rings: readonly Ring[],
  cluster: readonly Ring[],
): readonly Absence[] {
  const own = rings.flatMap((ring) =>
    ring.stays.filter(({ by }) => by === node).map((stay) => ({ ...ring, stay })),
  );
  const home = cluster.filter(has(node));
  const seen = rings.filter(has(node)).at(-1) as Ring;
  const rest = rings.slice(seen.order + 1).find((ring) => isShared(seen, ring));
  const missed = home.flatMap((last, i) => {
    const first = cluster[cluster.indexOf(last) + 1] ?? rest;
    const next = home[i + 1];
    return first && first !== next ? gapOf(node, own, rings, [last, first, next]) : [];
  });
  const ends = own.flatMap((last, i) => {
    const back = own[i + 1];
    return back && (back.stay.boot !== last.stay.boot || back.stay.restarted)
      ? endBetween(last, back, rings, home)
      : [];
  });
  return match(missed, ends);
}

/** A boot or a Corosync that ended when the cluster lost the node is one absence. */
function match(
  missed: readonly Absence[],
  ends: readonly Absence[],
): readonly Absence[] {
  const restarts = ends.filter(({ boot }) => !boot);
  const gaps = missed.filter((gap) => !restarts.some((end) => explains(end, gap)));
  const stops = restarts.filter(
    ({ next, time }) =>
      !gaps.some((gap) => gap.next === next && time - gap.time < NEAR),
  );
  const deaths = ends.flatMap((death) => {
    if (!death.boot) return [];
    const index = gaps.findIndex(
      ({ boot, next }) =>
        boot === death.boot && (!next || next.order > death.last.order),
    );
    const [gap] = index < 0 ? [] : gaps.splice(index, 1);
    return gap ? combine(gap, death) : death;
  });
  return [...gaps, ...stops, ...deaths];
}

/** Corosync had ended before the others missed it, with a goodbye or without a witness. */
const explains = ({ next, time, how, ring }: Absence, gap: Absence): boolean =>
  next === gap.next && time < gap.time && (how === 'stopped' || ring === undefined);

function combine(gap: Absence, death: Absence): readonly Absence[] {
  if (death.time - gap.time < NEAR)
    return [{ ...death, ...gap, how: death.how, time: Math.min(gap.time, death.time) }];
  // Everybody knew that it was away.
  return [
    { ...gap, how: 'away' },
    { ...death, noticed: gap.noticed },
  ];
}

/** The cluster went on without the node, from `first` until `next`. */
function gapOf(
  node: number,
  own: readonly Sighting[],
  rings: readonly Ring[],
  [last, first, next]: readonly [Ring, Ring, Ring | undefined],
): Absence | [] {
  const { from: time, ring } = first;
  const boot = own.filter(({ order }) => order <= last.order).at(-1)?.stay.boot;
  const later = own.filter(({ order }) => order > last.order);
  const isBack = next && later.some(({ stay }) => stay.boot === boot);
  const { goodbyes, resources } = reportsOf(node, last, rings.slice(0, next?.order));
  const gap = { node, boot, last, next, time, noticed: time, ring, resources };
  if (isBack ? goodbyes.includes('corosync') : goodbyes.length > 0)
    return { ...gap, how: 'stopped' };
  if (!isBack) return { ...gap, how: first.quorate ? 'vanished' : 'left' };
  // When quorum is back, nodes can come one after the other.
  const hadQuorum = rings
    .slice(last.order, first.order)
    .every((each) => each.quorate || has(node)(each));
  if (!hadQuorum && next.from - time < MOMENT) return [];
  return { ...gap, how: 'away', why: whyAway(later, time, next) };
}

/** What its own exporter saw until it was back. */
function whyAway(later: readonly Sighting[], from: number, next: Ring): string {
  if (later.some(({ order, stay }) => order <= next.order && stay.restarted))
    return 'Corosync exited and was restarted';
  const awake = later
    .filter(({ order }) => order < next.order)
    .reduce((sum, { stay }) => sum + stay.lasted, 0);
  return 2 * awake > next.from - from
    ? 'it could not reach the other nodes'
    : 'it was not running, like a paused virtual machine';
}

/** A boot has ended, or only Corosync, whoever had quorum. */
function endBetween(
  last: Sighting,
  back: Sighting,
  rings: readonly Ring[],
  home: readonly Ring[],
): Absence {
  const { by: node, ended, pressure } = last.stay;
  const boot = back.stay.boot === last.stay.boot ? undefined : last.stay.boot;
  const before = rings.slice(0, back.order);
  const { goodbyes, resources, witness } = reportsOf(node, last, before);
  const isStopped =
    goodbyes.includes('corosync') || (ended && (!witness || goodbyes.length > 0));
  return {
    node,
    how: isStopped ? 'stopped' : boot ? 'died' : 'left',
    boot,
    last,
    next: home.find(({ order }) => order >= back.order),
    time: witness?.from ?? (before.filter(has(node)).at(-1) ?? last).to + 1,
    noticed: back.from,
    ring: witness?.ring,
    resources,
    pressure,
  };
}

/** What those say who were with the node in that membership, or later, and missed it. */
function reportsOf(node: number, last: Ring, rings: readonly Ring[]) {
  const boots = new Set<string>();
  const found = [];
  for (const ring of rings.slice(last.order)) {
    for (const { boot, left } of ring.stays) {
      if (left?.[node] && boots.has(boot)) found.push({ ring, ...left[node] });
      boots.add(boot);
    }
  }
  return {
    witness: found[0]?.ring,
    goodbyes: found.flatMap(({ goodbye = [] }) => goodbye),
    resources:
      found.find(({ services }) => services?.length)?.services ??
      last.stays.find(({ by }) => by === node)?.services ??
      [],
  };
}
