import { findMemberNodes } from '../../../../corosync/membership.ts';
import type {
  LinkQualityPeerReport,
  MeasuredLinkQuality,
} from '../../../../model/link-quality.ts';
import { memoizeByObjectIdentity } from '../../../../util/memoize.ts';
import {
  type LinkEndNodes,
  type LinkFaultLocation,
  locateLinkFault,
} from './fault-location.ts';
import {
  type CorosyncStateWithPlatform,
  getLinkLatencyLimit,
  MTU_TOLERANCE_BYTES,
} from './limits.ts';

/**
 * What is wrong with a link that is not down. `unstable`: it flaps or loses packets. `slow`:
 * its round trip exceeds the platform's limit. `smallMtu`: its MTU is below that of the same
 * link between other nodes.
 */
export type LinkQualityFaultKind = 'unstable' | 'slow' | 'smallMtu';

/** One link between two members, with the worse of the values that its two ends report. */
export interface DegradedNodePairLink extends LinkEndNodes {
  readonly quality: MeasuredLinkQuality;
}

/** One kind of fault on one link number, with the affected pairs and the likely culprit. */
export interface LinkQualityFault {
  readonly kind: LinkQualityFaultKind;
  readonly link: number;
  readonly location: LinkFaultLocation;
  readonly pairs: readonly DegradedNodePairLink[];
}

/** One link between two members, as each end that runs a recent exporter reports it. */
interface ReportedPair extends LinkEndNodes {
  readonly ends: readonly MeasuredLinkQuality[];
}

/** How one kind of fault shows in the measurements of one end of a link. */
interface FaultCriteria {
  /** The strength of the symptom, in any unit. 0 if there is none. */
  getStrength(end: MeasuredLinkQuality): number;
  /** The symptom has lasted, or recurred, often enough to be reported. */
  isConfirmed(end: MeasuredLinkQuality): boolean;
  /** A network fault of this kind shows at both ends, so one end alone proves nothing. */
  readonly needsBothEnds: boolean;
}

/**
 * Once a fault is confirmed, other pairs count as affected from this share of its strength.
 * They are about to be confirmed too, and ignoring them would blame the wrong node.
 */
const MIN_RELATIVE_STRENGTH = 1 / 3;

/**
 * Combines the link measurements of all exporters, and lists the links that are unstable,
 * slow or have a smaller MTU. Every exporter in a partition gets the same result.
 */
export const listLinkQualityFaults: (
  state: CorosyncStateWithPlatform,
) => readonly LinkQualityFault[] = memoizeByObjectIdentity((state) => {
  const members = findMemberNodes(state);
  const reports = members.flatMap(({ id }) => state.peerReports[id]?.linkQuality ?? []);
  const maxLatencySeconds = getLinkLatencyLimit(state)?.seconds ?? Infinity;
  return listLinksToExamine(reports, maxLatencySeconds).flatMap((link) => {
    const pairs = listReportedPairs(state, link);
    const criteria = defineCriteria(maxLatencySeconds, getLargestMtuBytes(state, link));
    return (['unstable', 'slow', 'smallMtu'] as const).flatMap((kind) => {
      const affected = selectAffectedPairs(pairs, criteria[kind]).map(combineEnds);
      return affected.length === 0
        ? []
        : [{ kind, link, location: locateLinkFault(affected), pairs: affected }];
    });
  });
});

/** Returns the largest MTU that any node reports on a link number, or 0 if none does. */
export const getLargestMtuBytes = (
  { peerReports }: Pick<CorosyncStateWithPlatform, 'peerReports'>,
  link: number,
): number =>
  Math.max(
    0,
    ...Object.values(peerReports).map(
      ({ linkQuality }) => linkQuality?.largestMtuBytesByLink[link] ?? 0,
    ),
  );

const defineCriteria = (
  maxLatencySeconds: number,
  largestMtuBytes: number,
): Readonly<Record<LinkQualityFaultKind, FaultCriteria>> => {
  const hasSmallMtu = ({ mtuBytes = Infinity }: MeasuredLinkQuality): boolean =>
    mtuBytes < largestMtuBytes - MTU_TOLERANCE_BYTES;
  return {
    unstable: {
      getStrength: ({ lossEpisodes }) => lossEpisodes,
      isConfirmed: ({ isLossRecurring }) => isLossRecurring,
      // A paused node leaves the pings of its peers unanswered, but loses none of its own.
      needsBothEnds: true,
    },
    slow: {
      getStrength: ({ recentLatencySeconds = 0 }) =>
        recentLatencySeconds > maxLatencySeconds ? recentLatencySeconds : 0,
      isConfirmed: ({ sustainedLatencySeconds = 0 }) =>
        sustainedLatencySeconds > maxLatencySeconds,
      needsBothEnds: true,
    },
    smallMtu: {
      getStrength: (end) => Number(hasSmallMtu(end)),
      isConfirmed: hasSmallMtu,
      // With encryption, only the node with the smaller MTU may notice it.
      needsBothEnds: false,
    },
  };
};

/** Lists the link numbers that can have a fault. A healthy cluster has none. */
function listLinksToExamine(
  reports: readonly LinkQualityPeerReport[],
  maxLatencySeconds: number,
): number[] {
  // Any reported MTU can be the small one. A single lost or late ping confirms nothing.
  const criteria = Object.values(defineCriteria(maxLatencySeconds, Infinity));
  const links = new Set<number>();
  const firstMtuBytesByLink = new Map<string, number>();
  for (const { conspicuousLinks, largestMtuBytesByLink } of reports) {
    for (const end of conspicuousLinks)
      if (criteria.some(({ isConfirmed }) => isConfirmed(end))) links.add(end.link);
    for (const [link, mtuBytes] of Object.entries(largestMtuBytesByLink)) {
      firstMtuBytesByLink.getOrInsert(link, mtuBytes);
      if (firstMtuBytesByLink.get(link) !== mtuBytes) links.add(Number(link));
    }
  }
  return [...links].sort((a, b) => a - b);
}

function listReportedPairs(
  state: CorosyncStateWithPlatform,
  link: number,
): readonly ReportedPair[] {
  const readEnd = (nodeId: number, peerId: number): MeasuredLinkQuality[] => {
    const report = state.peerReports[nodeId]?.linkQuality;
    if (report === undefined) return [];
    const listed = report.conspicuousLinks.find(
      (each) => each.link === link && each.peerId === peerId,
    );
    const mtuBytes = listed?.mtuBytes ?? report.largestMtuBytesByLink[link];
    return [{ lossEpisodes: 0, isLossRecurring: false, ...listed, mtuBytes }];
  };
  const members = findMemberNodes(state).map(({ id, name }) => ({ id, name }));
  return members.flatMap((from, index) =>
    members.slice(index + 1).map((to) => ({
      from,
      to,
      ends: [...readEnd(from.id, to.id), ...readEnd(to.id, from.id)],
    })),
  );
}

function selectAffectedPairs(
  pairs: readonly ReportedPair[],
  { getStrength, isConfirmed, needsBothEnds }: FaultCriteria,
): readonly ReportedPair[] {
  const confirmed = new Set(
    pairs.filter(
      ({ ends }) =>
        ends.some(isConfirmed) &&
        (!needsBothEnds || ends.every((end) => getStrength(end) > 0)),
    ),
  );
  if (confirmed.size === 0) return [];
  const getPairStrength = ({ ends }: ReportedPair): number =>
    Math.max(0, ...ends.map(getStrength));
  const threshold =
    MIN_RELATIVE_STRENGTH * Math.max(...[...confirmed].map(getPairStrength));
  return pairs.filter(
    (pair) => confirmed.has(pair) || getPairStrength(pair) > threshold,
  );
}

function combineEnds({ from, to, ends }: ReportedPair): DegradedNodePairLink {
  const pick = (
    choose: (...values: number[]) => number,
    key: Exclude<keyof MeasuredLinkQuality, 'isLossRecurring' | 'recentPings'>,
  ): number | undefined => {
    const values = ends.flatMap((end) => end[key] ?? []);
    return values.length > 0 ? choose(...values) : undefined;
  };
  return {
    from,
    to,
    quality: {
      recentLatencySeconds: pick(Math.max, 'recentLatencySeconds'),
      sustainedLatencySeconds: pick(Math.max, 'sustainedLatencySeconds'),
      lossRatio: pick(Math.max, 'lossRatio'),
      lossEpisodes: pick(Math.max, 'lossEpisodes') ?? 0,
      isLossRecurring: ends.some(({ isLossRecurring }) => isLossRecurring),
      mtuBytes: pick(Math.min, 'mtuBytes'),
    },
  };
}
