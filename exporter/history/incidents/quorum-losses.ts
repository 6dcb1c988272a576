import {
  type ClusterEvent,
  getDepartedNode,
  getDepartureKind,
  getReturnTime,
  isNodeDeparture,
  type NodeDepartureEvent,
  type PeriodWithoutQuorum,
  type QuorumPeriodsByEvent,
} from '../../model/event.ts';
import { formatSecondsExactly } from '../../model/event-text.ts';
import { groupBy } from '../../util/group-by.ts';
import { formatList } from '../../util/text.ts';

/** A loss of quorum, as the head of an incident states it. */
export interface QuorumLoss {
  /** The nodes that are known to have had no quorum. Undefined if the whole cluster had none. */
  readonly nodeNames: readonly string[] | undefined;
  readonly startedAt: number;
  readonly durationMs: number;
  /** Quorum has not returned, so `durationMs` reaches to the present. */
  readonly isOngoing: boolean;
  /** A part of this time was not observed, so the loss can have been shorter. */
  readonly isUpperBound: boolean;
  /** The events show a moment of the loss at which all links of these nodes were down. */
  readonly wereAllLinksDown: boolean;
}

/** What the losses of quorum in an incident depend on, apart from its events. */
export interface QuorumLossInputs {
  readonly now: number;
  readonly quorumPeriods: QuorumPeriodsByEvent;
  /** The local node is known to have no quorum now. */
  readonly lacksQuorum: boolean;
  /** The numbers of the configured links. Empty if they are unknown. */
  readonly linkNumbers: readonly number[];
}

/** Nodes that lost quorum together share an entry if their durations differ by no more than this. */
const SAME_DURATION_MS = 1_000;
/** The most losses that a summary describes. */
const MAX_SUMMARIZED_LOSSES = 2;

/** Lists the measured losses of quorum in an incident. Events and losses are ordered oldest first. */
export function listQuorumLosses(
  events: readonly ClusterEvent[],
  { now, quorumPeriods, lacksQuorum, linkNumbers }: QuorumLossInputs,
): readonly QuorumLoss[] {
  const losses: QuorumLoss[] = [];
  const crashesAndStops = events
    .filter(isNodeDeparture)
    .filter((each) => ['crashed', 'shutDown'].includes(getDepartureKind(each)));
  for (const period of events.flatMap((event) => quorumPeriods.get(event) ?? [])) {
    const { node, startedAt, durationMs, isUpperBound } = period;
    if (durationMs === undefined && !lacksQuorum) continue;
    const loss: QuorumLoss = {
      nodeNames: node && [node.name],
      startedAt,
      durationMs: durationMs ?? now - startedAt,
      isOngoing: durationMs === undefined,
      isUpperBound,
      wereAllLinksDown:
        !wasPeerOff(period, crashesAndStops) &&
        wereAllLinksDown(period, events, linkNumbers),
    };
    const similar = losses.find((other) => canShareEntry(other, loss));
    if (node && similar?.nodeNames)
      losses[losses.indexOf(similar)] = {
        ...similar,
        nodeNames: [...similar.nodeNames, node.name],
        durationMs: Math.max(similar.durationMs, loss.durationMs),
      };
    else losses.push(loss);
  }
  return losses.sort((a, b) => a.startedAt - b.startedAt);
}

const canShareEntry = (a: QuorumLoss, b: QuorumLoss): boolean =>
  a.startedAt === b.startedAt &&
  Math.abs(a.durationMs - b.durationMs) <= SAME_DURATION_MS &&
  a.isOngoing === b.isOngoing &&
  a.isUpperBound === b.isUpperBound &&
  a.wereAllLinksDown === b.wereAllLinksDown;

/** The links to a node that has crashed or stopped are down too, but say nothing about the network. */
const wasPeerOff = (
  { node, memberIds, startedAt, durationMs = Infinity }: PeriodWithoutQuorum,
  crashesAndStops: readonly NodeDepartureEvent[],
): boolean =>
  node !== undefined &&
  crashesAndStops.some(
    (departure) =>
      memberIds.includes(getDepartedNode(departure).id) &&
      departure.time < startedAt + durationMs &&
      getReturnTime(departure) > startedAt,
  );

/** Whether all links between the members, or from `node` to them, were down at the same time. */
function wereAllLinksDown(
  { node, memberIds, startedAt, durationMs = Infinity }: PeriodWithoutQuorum,
  events: readonly ClusterEvent[],
  linkNumbers: readonly number[],
): boolean {
  // Either end of a link can report it.
  const listKeys = (
    id: number,
    peerIds: readonly number[],
    numbers: readonly number[],
  ): string[] =>
    peerIds
      .filter((peerId) => peerId !== id)
      .flatMap((peerId) =>
        numbers.map(
          (number) => `${Math.min(id, peerId)} ${Math.max(id, peerId)} ${number}`,
        ),
      );
  const all = (node ? [node.id] : memberIds).flatMap((id) =>
    listKeys(id, memberIds, linkNumbers),
  );
  const down = new Set<string>();
  const areAllDown = (): boolean => all.length > 0 && all.every((key) => down.has(key));
  for (const event of events) {
    if (event.time > startedAt + durationMs) break;
    if (event.kind !== 'links' || !event.from) continue;
    if (event.time > startedAt && areAllDown()) return true;
    const peerIds = [event.node, ...event.others].map(({ id }) => id);
    for (const key of listKeys(event.from.id, peerIds, event.numbers))
      if (event.connected) down.delete(key);
      else down.add(key);
  }
  return areAllDown();
}

/**
 * Describes a loss as a clause, such as "node3 had no quorum for 12 s". With a `count`, it is
 * the longest of that many losses.
 */
export function describeQuorumLoss(loss: QuorumLoss, count = 1): string {
  const { nodeNames, durationMs, isOngoing, isUpperBound } = loss;
  const subject = nodeNames ? formatList(nodeNames) : 'the cluster';
  const duration =
    durationMs < 1000
      ? 'less than 1 s'
      : `${isUpperBound || count > 1 ? 'at most ' : ''}${formatSecondsExactly(Math.round(durationMs / 1000))}`;
  const period = count > 1 ? `${count} times, for ${duration} each` : `for ${duration}`;
  const text = isOngoing
    ? `${subject} has had no quorum ${period} so far`
    : `${subject} had no quorum ${period}`;
  if (!loss.wereAllLinksDown) return text;
  const links = nodeNames ? `${nodeNames.length > 1 ? 'their' : 'its'} links` : 'links';
  return `${text}, and all ${links} were down`;
}

/**
 * Describes a few losses, and counts the others. One that lasts and the longest ones are
 * preferred. Losses that differ only in their time share a clause.
 */
export function summarizeQuorumLosses(losses: readonly QuorumLoss[]): string {
  const groups = Array.from(
    groupBy(losses, ({ nodeNames, isOngoing, wereAllLinksDown }) =>
      JSON.stringify([nodeNames, isOngoing, wereAllLinksDown]),
    ).values(),
    (group) => ({
      longest: group.reduce((a, b) => (b.durationMs > a.durationMs ? b : a)),
      count: group.length,
    }),
  );
  const omitted = [...groups]
    .sort(
      ({ longest: a }, { longest: b }) =>
        Number(b.isOngoing) - Number(a.isOngoing) || b.durationMs - a.durationMs,
    )
    .slice(MAX_SUMMARIZED_LOSSES);
  const clauses = groups
    .filter((group) => !omitted.includes(group))
    .map(({ longest, count }) => describeQuorumLoss(longest, count));
  const more = omitted.reduce((sum, { count }) => sum + count, 0);
  if (more > 0) clauses.push(`${more} more ${more > 1 ? 'losses' : 'loss'} of quorum`);
  return clauses.join('; ');
}
