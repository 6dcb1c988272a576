import type { ClusterEvent, NodeDeparture } from '../model/event.ts';
import type { Node } from '../model/node.ts';
import type { MembershipRecord } from './membership-record.ts';
import { type Absence, absencesOf } from './node-outages.ts';
import { has, isShared, type Ring, ringsOf } from './rings.ts';

/** What happened to nodes and quorum, by the clock of this boot. */
export interface History {
  /** How nodes went, and when they came. */
  readonly ends: readonly NodeDeparture[];
  readonly joins: readonly ClusterEvent[];
  readonly quorums: readonly ClusterEvent[];
  /** How far the clock of each boot is ahead. */
  readonly clocks: ReadonlyMap<string, number>;
}

export function historyOf(
  stays: readonly MembershipRecord[],
  nodeOf: (id: number) => Node,
): History {
  const { rings, clocks } = ringsOf(stays);
  const cluster = clusterIn(rings);
  const nodes = new Set(rings.flatMap(({ members }) => members));
  const absences = [...nodes].flatMap((id) => absencesOf(id, rings, cluster));
  return {
    ends: absences.map((absence) => endOf(absence, nodeOf(absence.node))),
    joins: cluster.flatMap((ring): ClusterEvent | [] => {
      const ids = ring.members.filter(
        (id) =>
          (ring !== cluster[0] && ring === cluster.find(has(id))) ||
          absences.some(({ node, next }) => node === id && next === ring),
      );
      if (ids.length === 0) return [];
      const [id, joined] = [`${ids} in ${ring.name}`, ids.map(nodeOf)];
      return { id, time: ring.from, kind: 'membership', joined, left: [] };
    }),
    quorums: cluster.flatMap((last, i) => outageAfter(last, cluster[i + 1], rings)),
    clocks,
  };
}

/**
 * The cluster is where the quorum is. Two majorities share a node. If two sides had
 * quorum, as each of two nodes can, the one that lasted until they met again was right.
 */
function clusterIn(rings: readonly Ring[]): readonly Ring[] {
  const quorate = rings.filter((ring) => ring.quorate);
  const meets = (a: Ring, b: Ring) => a.members.some((id) => has(id)(b));
  const lastedUntil = (side: Ring, other: Ring) => {
    const meeting = rings
      .slice(Math.max(side.order, other.order) + 1)
      .find((ring) => meets(ring, side) && meets(ring, other));
    return meeting && isShared(side, meeting) ? Number.MAX_VALUE : side.to;
  };
  const beats = (other: Ring, ring: Ring) =>
    other.from <= ring.to &&
    ring.from <= other.to &&
    !meets(other, ring) &&
    // If both lasted, it is the one that was there first.
    (lastedUntil(other, ring) - lastedUntil(ring, other) || ring.order - other.order) >
      0;
  return quorate.filter((ring) => !quorate.some((other) => beats(other, ring)));
}

function endOf(absence: Absence, { id, name }: Node): NodeDeparture {
  const { how, boot, last, next, resources, time, ring, noticed, pressure, why } =
    absence;
  const node = { id, name, boot: how !== 'away' && boot };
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

/** Quorum is lost if no node goes from one membership that had it to the next one. */
function outageAfter(
  last: Ring,
  next: Ring | undefined,
  rings: readonly Ring[],
): readonly ClusterEvent[] {
  const rest = rings
    .slice(last.order + 1, next?.order)
    .filter((ring) => isShared(last, ring));
  const without = last.stays.filter(({ by }) => rest.some(has(by)));
  const goesOn = (stay: MembershipRecord) =>
    !without.includes(stay) && next?.boots.includes(stay.boot);
  if (rest.length === 0 || last.stays.some(goesOn)) return [];
  const resources = without.flatMap(({ services = [] }) => services);
  const time = Math.min(...rest.map(({ from }) => from));
  const loss = { time, kind: 'quorum', quorate: false, resources } as const;
  return next ? [loss, { time: next.from, kind: 'quorum', quorate: true }] : [loss];
}
