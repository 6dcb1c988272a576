import type { ConfiguredNode } from '../../../corosync/config.ts';
import type { CmapStatsReader } from '../../../corosync/stats.ts';
import type { ClusterEvent } from '../../../model/event.ts';
import type { KnetLinkStatus } from '../../../model/link.ts';
import type { Node } from '../../../model/node.ts';
import { memoizeLast } from '../../../util/memoize.ts';
import type { CorosyncState } from '../../state.ts';
import { buildKnetLinkKeys, type KnetLinkKeys } from './link-keys.ts';

/** Reads the local node's links, and reports their changes. Only knet has links. */
export class KnetLinkReader {
  /** Corosync has announced a change of a link that has not been read yet. */
  isStale = true;
  #previousLinks: readonly KnetLinkStatus[] = [];
  readonly #listConfiguredLinks = memoizeLast(listConfiguredLinks);
  readonly #onChange: (event: ClusterEvent) => void;

  constructor(onChange: (event: ClusterEvent) => void) {
    this.#onChange = onChange;
  }

  /** Reads the links to the other nodes. It omits those that Corosync does not have. */
  async read(
    stats: CmapStatsReader,
    nodes: readonly ConfiguredNode[],
    localId: number | undefined,
  ): Promise<readonly KnetLinkStatus[]> {
    this.isStale = false;
    const configured = this.#listConfiguredLinks(nodes, localId);
    const statuses = await stats.getManyTracked(
      configured.map(({ keys }) => keys.connected),
    );
    const existing = configured.filter((_, i) => statuses[i] !== undefined);
    const up = configured.filter((_, i) => statuses[i] === 1);
    const latencies = await stats.getMany(up.map(({ keys }) => keys.latency_ave));
    const downs = await stats.getManyTracked(
      existing.map(({ keys }) => keys.down_count),
    );
    const links: KnetLinkStatus[] = [];
    existing.forEach((link, i) => {
      const position = up.indexOf(link);
      const connected = position >= 0;
      const microseconds = connected ? latencies[position] : undefined;
      // Corosync sends no notification when a link is removed.
      if (connected && microseconds === undefined) return;
      const latencySeconds = connected ? Number(microseconds) / 1e6 : undefined;
      const { node, number } = link;
      links.push({
        node,
        number,
        connected,
        latencySeconds,
        downCount: Number(downs[i]),
      });
    });
    this.#reportChanges(links);
    this.#previousLinks = links;
    return links;
  }

  #reportChanges(links: readonly KnetLinkStatus[]): void {
    const wentDown: KnetLinkStatus[] = [];
    const cameUp: KnetLinkStatus[] = [];
    links.forEach((link, i) => {
      const before = findSameLink(this.#previousLinks, link, i);
      // The counter also reveals a short outage of a link that is up again.
      const hasGoneDown = link.downCount > (before?.downCount ?? link.downCount);
      if (hasGoneDown) wentDown.push(link);
      if (link.connected && (hasGoneDown || before?.connected === false))
        cameUp.push(link);
    });
    this.#reportPerNode(wentDown, false);
    this.#reportPerNode(cameUp, true);
  }

  #reportPerNode(links: readonly KnetLinkStatus[], connected: boolean): void {
    for (const node of new Set(links.map((link) => link.node))) {
      const numbers = links
        .filter((link) => link.node === node)
        .map(({ number }) => number);
      const time = Date.now();
      this.#onChange({ time, kind: 'links', node, others: [], numbers, connected });
    }
  }
}

/** Finds a link in the list of an earlier read, where it normally has the same index. */
export function findSameLink<Link extends Pick<KnetLinkStatus, 'node' | 'number'>>(
  earlier: readonly Link[],
  { node, number }: KnetLinkStatus,
  index: number,
): Link | undefined {
  const isSame = (each?: Link) => each?.node.id === node.id && each.number === number;
  return isSame(earlier[index]) ? earlier[index] : earlier.find(isSame);
}

/** Lists the links that corosync.conf has from the local node to the others. */
function listConfiguredLinks(
  nodes: readonly ConfiguredNode[],
  localId: number | undefined,
): readonly { node: Node; number: number; keys: KnetLinkKeys }[] {
  return nodes.flatMap(({ id, name, links }) => {
    const node = { id, name };
    return id === localId
      ? []
      : links.map(({ number }) => ({
          node,
          number,
          keys: buildKnetLinkKeys(id, number),
        }));
  });
}

/**
 * Returns the numbers of the local links that are down, by the ID of the other node, for
 * the peer report. Undefined if the links are unknown.
 */
export function listDownLinksByNodeId({
  links = [],
}: CorosyncState): Record<number, readonly number[]> | undefined {
  if (links.length === 0) return undefined;
  const down: Record<number, readonly number[]> = {};
  for (const { node, number, connected } of links)
    if (!connected) down[node.id] = [...(down[node.id] ?? []), number];
  return down;
}

/** The state of all links between two nodes. */
export interface NodePairLinkStatus {
  readonly from: Node;
  readonly to: Node;
  /** The number of configured links. */
  readonly linkCount: number;
  /**
   * The numbers of the links that either node reports as down. Undefined if neither node
   * reports its links.
   */
  readonly downLinks: readonly number[] | undefined;
  /** Both nodes are in the local partition. */
  readonly isInLocalPartition: boolean;
}

/** Combines the link states that the exporters report into one entry per pair of nodes. */
export function listNodePairLinks({
  configuration,
  members,
  peerReports,
  localId,
}: Pick<
  CorosyncState,
  'configuration' | 'members' | 'peerReports' | 'localId'
>): NodePairLinkStatus[] {
  const nodes = members ? (configuration?.nodes ?? []) : [];
  const pairs = nodes.flatMap((from, index) =>
    nodes.slice(index + 1).map((to): NodePairLinkStatus => {
      const [downAtFrom, downAtTo] = [
        peerReports[from.id]?.downLinks,
        peerReports[to.id]?.downLinks,
      ];
      const down = [...(downAtFrom?.[to.id] ?? []), ...(downAtTo?.[from.id] ?? [])];
      return {
        from,
        to,
        linkCount: from.links.length,
        downLinks: downAtFrom || downAtTo ? [...new Set(down)].sort() : undefined,
        isInLocalPartition: [from, to].every(({ id }) => members?.includes(id)),
      };
    }),
  );
  // Of the links to a node outside the partition, only the local ones are of interest.
  return pairs.filter(
    ({ from, to, isInLocalPartition }) =>
      isInLocalPartition || from.id === localId || to.id === localId,
  );
}
