import type { NodePairLinkStatus } from '../collectors/corosync/links/links.ts';
import {
  describeLinkQualityFault,
  formatRoundTripAsMilliseconds,
} from '../collectors/corosync/links/quality/describe.ts';
import {
  type LinkFaultLocation,
  locateLinkFault,
} from '../collectors/corosync/links/quality/fault-location.ts';
import type {
  DegradedNodePairLink,
  LinkQualityFault,
  LinkQualityFaultKind,
} from '../collectors/corosync/links/quality/faults.ts';
import { listConfiguredNodes } from '../corosync/config.ts';
import type { ClusterState } from '../health/state.ts';
import { formatList } from '../util/text.ts';

/**
 * One link number of corosync.conf, as a row of the status page and of the `status` command.
 * The state covers all pairs of nodes. The figures are the worst on the local node's
 * connections, and undefined until they have been measured.
 */
export interface LinkOverview {
  readonly number: number;
  readonly level: 'good' | 'warning' | 'bad' | 'unknown';
  /** The state in words, such as "up", "down between node1 and node2" or "slow (52 ms) at node2". */
  readonly stateText: string;
  readonly roundTripSeconds: number | undefined;
  /** The share of pings without a reply in the last ten minutes, from 0 to 1. */
  readonly lossRatio: number | undefined;
  readonly mtuBytes: number | undefined;
}

/** Lists the configured links with their state and quality. Empty with a single node. */
export function listLinkOverviews(
  state: ClusterState,
  allPairs: readonly NodePairLinkStatus[],
  allFaults: readonly LinkQualityFault[],
): readonly LinkOverview[] {
  const nodes = listConfiguredNodes(state);
  if (nodes.length < 2) return [];
  const numbers = new Set(
    nodes.flatMap(({ links }) => links.map(({ number }) => number)),
  );
  const pairs = allPairs.filter(({ downLinks }) => downLinks);
  return [...numbers].sort().map((number) => {
    const local = (state.links ?? []).filter(
      (link) => link.number === number && link.connected,
    );
    const faults = allFaults.filter(({ link }) => link === number);
    return {
      number,
      ...(state.links?.length && pairs.length > 0
        ? describeState(number, pairs, faults, state.members ?? [])
        : { level: 'unknown', stateText: 'unknown' }),
      roundTripSeconds: pick(
        Math.max,
        local.map((each) => each.quality?.recentLatencySeconds ?? each.latencySeconds),
      ),
      lossRatio: pick(
        Math.max,
        local.map(({ quality }) => quality?.lossRatio),
      ),
      mtuBytes: pick(
        Math.min,
        local.map(({ quality }) => quality?.mtuBytes),
      ),
    };
  });
}

/** Formats the figures of a link, such as "round trip 0.2 ms, 0 % loss, MTU 1397". */
export const formatLinkMeasurements = ({
  roundTripSeconds,
  lossRatio,
  mtuBytes,
}: LinkOverview): string =>
  [
    roundTripSeconds && `round trip ${formatRoundTripAsMilliseconds(roundTripSeconds)}`,
    lossRatio !== undefined && `${Number((100 * lossRatio).toPrecision(2))} % loss`,
    mtuBytes && `MTU ${mtuBytes}`,
  ]
    .filter(Boolean)
    .join(', ');

function pick(
  choose: (...values: number[]) => number,
  values: readonly (number | undefined)[],
): number | undefined {
  const known = values.filter((value) => value !== undefined);
  return known.length > 0 ? choose(...known) : undefined;
}

function describeState(
  number: number,
  pairs: readonly NodePairLinkStatus[],
  faults: readonly LinkQualityFault[],
  members: readonly number[],
): Pick<LinkOverview, 'level' | 'stateText'> {
  const down = pairs.filter(({ downLinks }) => downLinks?.includes(number));
  const downBetweenMembers = down.filter(
    ({ isInLocalPartition }) => isInLocalPartition,
  );
  const unreachableNames = down
    .flatMap(({ from, to }) => [from, to])
    .filter(({ id }) => !members.includes(id))
    .map(({ name }) => name);
  const memberFaults = [
    ...(downBetweenMembers.length > 0
      ? [`down ${describeLocation(locateLinkFault(downBetweenMembers))}`]
      : []),
    ...faults.map(describeFault),
  ];
  const outside =
    unreachableNames.length > 0 ? [`down to ${formatList(unreachableNames)}`] : [];
  if (memberFaults.length === 0 && outside.length === 0)
    return { level: 'good', stateText: 'up' };
  const isDownEverywhere = down.length === pairs.length;
  const worksBetweenMembers = memberFaults.length === 0 && !isDownEverywhere;
  return {
    level: isDownEverywhere ? 'bad' : 'warning',
    stateText: [
      ...memberFaults,
      ...outside,
      ...(worksBetweenMembers ? ['otherwise up'] : []),
    ].join('; '),
  };
}

function describeLocation(location: LinkFaultLocation): string {
  switch (location.scope) {
    case 'pair':
      return `between ${location.peer.name} and ${location.node.name}`;
    case 'node':
      return `at ${location.node.name}`;
    case 'network':
      return 'between several nodes';
  }
}

const GET_BADNESS: Readonly<
  Record<LinkQualityFaultKind, (pair: DegradedNodePairLink) => number>
> = {
  unstable: ({ quality }) => quality.lossEpisodes,
  slow: ({ quality }) => quality.recentLatencySeconds ?? 0,
  smallMtu: ({ quality }) => -(quality.mtuBytes ?? 0),
};

/** Describes a fault with its location, and with the figures of its worst pair of nodes. */
function describeFault({ kind, location, pairs }: LinkQualityFault): string {
  const getBadness = GET_BADNESS[kind];
  const worst = pairs.reduce((a, b) => (getBadness(b) > getBadness(a) ? b : a));
  return `${describeLinkQualityFault(kind, worst.quality)} ${describeLocation(location)}`;
}
