import type { Node } from '../report.ts';
import type { Change, End } from './change.ts';
import { type Ring, ringsOf } from './rings.ts';
import type { Stay } from './stay.ts';

/** What happened to nodes and quorum, by the clock of this boot. */
export interface History {
  /** How nodes went. */
  readonly ends: readonly End[];
  /** How they came, and when there was no quorum. */
  readonly others: readonly Change[];
  /** How far the clock of each boot is ahead. */
  readonly clocks: ReadonlyMap<string, number>;
}

/** A node was not there. */
interface Absence {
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
  readonly pressure?: Stay['pressure'];
  readonly why?: string | undefined;
}

interface Past {
  readonly rings: readonly Ring[];
  /** Those with quorum. */
  readonly cluster: readonly Ring[];
}

/** What a node told of a membership. */
interface Sighting {
  readonly ring: Ring;
  readonly stay: Stay;
}

/** Who is fenced was cut off for less. The last sign of life is a bit older. */
const NEAR = 120_000;
const MOMENT = 10_000;

export function historyOf(
  stays: readonly Stay[],
  boot: string,
  nodeOf: (id: number) => Node,
): History {
  const { rings, clocks } = ringsOf(stays, boot);
  const past = { rings, cluster: clusterIn(rings) };
  const nodes = new Set(rings.flatMap(({ members }) => members));
  const absences = [...nodes].flatMap((id) => absencesOf(id, past));
  return {
    ends: absences.map((absence) => endOf(absence, nodeOf(absence.node))),
    others: [...arrivalsIn(past, absences, nodeOf), ...outagesIn(past)],
    clocks,
  };
}

const has = (node: number) => (ring: Ring) => ring.members.includes(node);

/** Some node was in both, in the same boot. */
const isShared = (a: Ring, b: Ring): boolean =>
  a.stays.some(({ boot }) => b.stays.some((stay) => stay.boot === boot));

/**
 * The cluster is where the quorum is. Two majorities share a node. If two sides had
 * quorum, as each of two nodes can, the one that lasted until they met again was right.
 */
function clusterIn(rings: readonly Ring[]): readonly Ring[] {
  const quorate = rings.filter((ring) => ring.quorate);
  const meets = (a: Ring, b: Ring) => a.members.some((id) => b.members.includes(id));
  const endOf = (side: Ring, other: Ring) => {
    const order = Math.max(side.order, other.order);
    const meeting = rings.find(
      (ring) => ring.order > order && meets(ring, side) && meets(ring, other),
    );
    return meeting && isShared(side, meeting) ? Number.POSITIVE_INFINITY : side.to;
  };
  const isWrong = (ring: Ring) =>
    quorate.some(
      (other) =>
        other.from <= ring.to &&
        ring.from <= other.to &&
        !meets(other, ring) &&
        (endOf(other, ring) > endOf(ring, other) ||
          // Both lasted: then it was there first.
          (endOf(other, ring) === endOf(ring, other) && other.order < ring.order)),
    );
  return quorate.filter((ring) => !isWrong(ring));
}

/** A boot or a Corosync that ended when the cluster lost the node is one absence. */
function absencesOf(node: number, past: Past): readonly Absence[] {
  const own = past.rings.flatMap((ring) =>
    ring.stays.filter(({ by }) => by === node).map((stay) => ({ ring, stay })),
  );
  const [missed, ends] = [gapsOf(node, own, past), endsOf(node, own, past)];
  const restarts = ends.filter(({ boot }) => !boot);
  const gaps = missed.filter((gap) => !restarts.some((end) => explains(end, gap)));
  const stops = restarts.filter(
    ({ next, time }) =>
      !gaps.some((gap) => gap.next === next && time - gap.time < NEAR),
  );
  const deaths = ends.flatMap((death): readonly Absence[] => {
    if (!death.boot) return [];
    const index = gaps.findIndex(
      ({ boot, next }) =>
        boot === death.boot && (!next || next.order > death.last.order),
    );
    const [gap] = index < 0 ? [] : gaps.splice(index, 1);
    return gap ? combine(gap, death) : [death];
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

/** When the cluster went on without the node. */
function gapsOf(
  node: number,
  own: readonly Sighting[],
  { rings, cluster }: Past,
): readonly Absence[] {
  const seen = rings.filter(has(node)).at(-1) as Ring;
  const rest = rings.slice(seen.order + 1).find((ring) => isShared(seen, ring));
  const home = cluster.filter(has(node));
  return home.flatMap((last, i) => {
    const next = home[i + 1];
    const first = cluster[cluster.indexOf(last) + 1] ?? rest;
    if (!first || first === next) return [];
    // When quorum is back, nodes can come one after the other.
    const hadQuorum = rings
      .slice(last.order, first.order)
      .every((ring) => ring.quorate || has(node)(ring));
    const isShort = next && next.from - first.from < MOMENT;
    const gap = gapOf(node, own, rings, [last, first, next]);
    return isShort && !hadQuorum && gap.how === 'away' ? [] : [gap];
  });
}

/** `last` is the last membership with the node, and `first` the first one without it. */
function gapOf(
  node: number,
  own: readonly Sighting[],
  rings: readonly Ring[],
  [last, first, next]: readonly [Ring, Ring, Ring | undefined],
): Absence {
  const boot = own.filter(({ ring }) => ring.order <= last.order).at(-1)?.stay.boot;
  const later = own.filter(({ ring }) => ring.order > last.order);
  const isAlive = later.some(({ stay }) => stay.boot === boot);
  const why = isAlive && next ? whyAway(later, first.from, next) : undefined;
  const { goodbyes, resources } = reportsOf(node, last, rings.slice(0, next?.order));
  const isStopped = why ? goodbyes.includes('corosync') : goodbyes.length > 0;
  const how = why ? 'away' : first.quorate ? 'vanished' : 'left';
  return {
    node,
    how: isStopped ? 'stopped' : how,
    boot,
    last,
    next,
    time: first.from,
    noticed: first.from,
    ring: first.ring,
    resources,
    why,
  };
}

/** What its own exporter saw until it was back. */
function whyAway(later: readonly Sighting[], from: number, next: Ring): string {
  const seen = later.filter(({ ring }) => ring.order <= next.order);
  if (seen.some(({ stay }) => stay.restarted))
    return 'Corosync ended there, and was started again';
  const awake = seen
    .filter(({ ring }) => ring !== next)
    .reduce((sum, { stay }) => sum + stay.lasted, 0);
  return 2 * awake > next.from - from
    ? 'it was cut off from the others'
    : 'it stood still, as a machine that is paused';
}

/** When its boots ended, or only Corosync did, whoever had quorum. */
function endsOf(
  node: number,
  own: readonly Sighting[],
  { rings, cluster }: Past,
): readonly Absence[] {
  return own.flatMap(({ ring: last, stay }, i): readonly Absence[] => {
    const back = own[i + 1];
    const boot = back?.stay.boot === stay.boot ? undefined : stay.boot;
    if (!back || !(boot || back.stay.restarted)) return [];
    const before = rings.slice(0, back.ring.order);
    const { goodbyes, resources, witness } = reportsOf(node, last, before);
    const isStopped =
      goodbyes.includes('corosync') ||
      (stay.ended === true && (!witness || goodbyes.length > 0));
    return [
      {
        node,
        how: isStopped ? 'stopped' : boot ? 'died' : 'left',
        boot,
        last,
        next: cluster.find((ring) => ring.order >= back.ring.order && has(node)(ring)),
        time: witness?.from ?? (before.filter(has(node)).at(-1) ?? last).to + 1,
        noticed: back.ring.from,
        ring: witness?.ring,
        resources,
        pressure: stay.pressure,
      },
    ];
  });
}

/** What those say who were with the node in that membership, or later, and missed it. */
function reportsOf(node: number, last: Ring, rings: readonly Ring[]) {
  const found = rings.slice(last.order + 1).flatMap((ring) => {
    const before = rings.slice(last.order, ring.order);
    return ring.stays.flatMap(({ boot, left }) => {
      const departure = left?.[node];
      const wasThere = before.some(({ stays }) =>
        stays.some((stay) => stay.boot === boot),
      );
      return departure && wasThere ? [{ ring, ...departure }] : [];
    });
  });
  return {
    witness: found[0]?.ring,
    goodbyes: found.flatMap(({ goodbye = [] }) => goodbye),
    resources:
      found.find(({ services }) => services?.length)?.services ??
      last.stays.find(({ by }) => by === node)?.services ??
      [],
  };
}

function endOf(absence: Absence, { id, name }: Node): End {
  const { how, boot, last, next, resources, time, ring, noticed, pressure, why } =
    absence;
  const node = { id, name, boot: how === 'away' ? (false as const) : boot };
  const end = {
    id: `${id} after ${last.name}`,
    time,
    ring,
    until: next?.from,
    resources,
  };
  const move = { ...end, kind: 'membership', joined: [], left: [node] } as const;
  if (how === 'left') return move;
  if (how === 'stopped') return { ...move, goodbye: 'corosync' };
  return { ...end, kind: 'loss', node, noticed, died: how === 'died', pressure, why };
}

/** Nodes that came or were back at the same time are one change. */
function arrivalsIn(
  { cluster }: Past,
  absences: readonly Absence[],
  nodeOf: (id: number) => Node,
): readonly Change[] {
  const known = new Set(cluster[0]?.members);
  return cluster.flatMap((ring): readonly Change[] => {
    const { members, from: time } = ring;
    const isBack = (id: number) =>
      absences.some(({ node, next }) => node === id && next === ring);
    const joined = members.filter((id) => !known.has(id) || isBack(id)).map(nodeOf);
    for (const id of members) known.add(id);
    return joined.length > 0 ? [{ time, kind: 'membership', joined, left: [] }] : [];
  });
}

/** Quorum is lost if no node goes from one membership that had it to the next one. */
function outagesIn({ rings, cluster }: Past): readonly Change[] {
  return cluster.flatMap((last, i): readonly Change[] => {
    const next = cluster[i + 1];
    const rest = rings
      .slice(last.order + 1, next?.order)
      .filter((ring) => isShared(last, ring));
    const goesOn = last.stays.some(
      ({ by, boot }) =>
        !rest.some(has(by)) && next?.stays.some((stay) => stay.boot === boot),
    );
    if (goesOn || rest.length === 0) return [];
    const resources = last.stays
      .filter(({ by }) => rest.some(has(by)))
      .flatMap(({ services = [] }) => services);
    const time = Math.min(...rest.map(({ from }) => from));
    const loss = { time, kind: 'quorum', quorate: false, resources } as const;
    return next ? [loss, { time: next.from, kind: 'quorum', quorate: true }] : [loss];
  });
}
