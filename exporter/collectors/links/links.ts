import type { ConfiguredNode } from '../../corosync/config.ts';
import type { CorosyncState } from '../../corosync/state.ts';
import type { CmapStatsReader } from '../../corosync/stats.ts';
import type { ClusterEvent } from '../../model/event.ts';
import type { KnetLinkStatus } from '../../model/link.ts';
import type { Node } from '../../model/node.ts';

/** Reads the local node's links, and reports their changes. Only knet has links. */
export class KnetLinkReader {
  /** Corosync has announced a change of a link that has not been read yet. */
  isStale = true;
  #previousLinks: readonly KnetLinkStatus[] | undefined;
  readonly #onChange: (event: ClusterEvent) => void;

  constructor(onChange: (event: ClusterEvent) => void) {
    this.#onChange = onChange;
  }

  /** Reads the links to the given nodes. */
  async read(
    stats: CmapStatsReader,
    otherNodes: readonly ConfiguredNode[],
  ): Promise<readonly KnetLinkStatus[]> {
    this.isStale = false;
    const links: KnetLinkStatus[] = [];
    for (const { id, name, links: addresses } of otherNodes) {
      const node = { id, name };
      for (const { number } of addresses) {
        const link = await readLink(stats, node, number);
        if (link) links.push(link);
      }
    }
    this.#reportChanges(links);
    this.#previousLinks = links;
    return links;
  }

  #reportChanges(links: readonly KnetLinkStatus[]): void {
    const findPrevious = (link: KnetLinkStatus) =>
      this.#previousLinks?.find(
        ({ node, number }) => node.id === link.node.id && number === link.number,
      );
    // The counter also reveals a short outage of a link that is up again.
    const wentDown = links.filter(
      (link) => link.downCount > (findPrevious(link)?.downCount ?? link.downCount),
    );
    const cameUp = links.filter(
      (link) =>
        link.connected &&
        (wentDown.includes(link) || findPrevious(link)?.connected === false),
    );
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

/**
 * Reads the state of one knet link to a node from Corosync's stats map. Resolves to undefined
 * if Corosync has no such link.
 */
async function readLink(
  stats: CmapStatsReader,
  node: Node,
  number: number,
): Promise<KnetLinkStatus | undefined> {
  const prefix = `stats.knet.node${node.id}.link${number}`;
  const status = await stats.getTracked(`${prefix}.connected`);
  if (status === undefined) return undefined;
  const connected = status === 1;
  const microseconds = connected ? await stats.get(`${prefix}.latency_ave`) : undefined;
  // Corosync sends no notification when a link is removed.
  if (connected && microseconds === undefined) return undefined;
  const latency = microseconds === undefined ? undefined : Number(microseconds) / 1e6;
  const downs = Number(await stats.getTracked(`${prefix}.down_count`));
  return { node, number, connected, latencySeconds: latency, downCount: downs };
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
