import type { ClusterEvent } from '../../model/event.ts';
import { commandOnNode, type Node, nodeLabels } from '../../model/node.ts';
import {
  critical,
  type Metrics,
  type Problems,
  warning,
} from '../../model/transitional.ts';
import type { PeerReport } from '../../peers/exchange.ts';
import { sh } from '../../util/shell.ts';
import {
  type ConfiguredNode,
  getFailureDetectionSeconds,
  listConfiguredNodes,
} from './config.ts';
import type { MembershipState } from './membership.ts';
import type { StatsMap } from './stats.ts';

export interface LinksState extends MembershipState {
  /** Links from this node to the others. */
  readonly links?: readonly Link[] | undefined;
}

/** One network path from this node to another. */
export interface Link {
  readonly node: Node;
  readonly number: number;
  readonly connected: boolean;
  /** Round trip in seconds; undefined while the link is down. */
  readonly latency?: number | undefined;
  /** Times that it went down since corosync started. */
  readonly downs: number;
}

const LINKS = 'corosync-cfgtool -n';

/** The links from this node to the others. Only knet has them. */
export class LinkReader {
  #known: readonly Link[] | undefined;
  /** Corosync announced a change that was not read yet. */
  changed = true;
  readonly #report: (change: ClusterEvent) => void;

  constructor(report: (change: ClusterEvent) => void) {
    this.#report = report;
  }

  async read(
    statistics: StatsMap,
    peers: readonly ConfiguredNode[],
  ): Promise<readonly Link[]> {
    this.changed = false;
    const links: Link[] = [];
    for (const { id, name, links: configured } of peers) {
      const node = { id, name };
      for (const { number } of configured) {
        const link = await readLink(statistics, node, number);
        if (link) links.push(link);
      }
    }
    this.#compare(links);
    this.#known = links;
    return links;
  }

  #compare(links: readonly Link[]): void {
    const before = (link: Link) =>
      this.#known?.find(
        ({ node, number }) => node.id === link.node.id && number === link.number,
      );
    // A link that was down only for a moment is up again, but its counter tells.
    const wentDown = links.filter(
      (link) => link.downs > (before(link)?.downs ?? link.downs),
    );
    const wentUp = links.filter(
      (link) =>
        link.connected &&
        (wentDown.includes(link) || before(link)?.connected === false),
    );
    this.#reportEach(wentDown, false);
    this.#reportEach(wentUp, true);
  }

  #reportEach(links: readonly Link[], connected: boolean): void {
    for (const node of new Set(links.map((link) => link.node))) {
      const numbers = links
        .filter((link) => link.node === node)
        .map(({ number }) => number);
      this.#report({
        time: Date.now(),
        kind: 'links',
        node,
        others: [],
        numbers,
        connected,
      });
    }
  }
}

/** What the other exporters hear. */
export function listDownLinks({ links = [] }: LinksState): PeerReport['down'] {
  if (links.length === 0) return undefined;
  const down: Record<number, number[]> = {};
  for (const { node, number, connected } of links)
    if (!connected) down[node.id] = [...(down[node.id] ?? []), number];
  return down;
}

/** Undefined if corosync does not have this link. */
async function readLink(
  statistics: StatsMap,
  node: Node,
  number: number,
): Promise<Link | undefined> {
  const prefix = `stats.knet.node${node.id}.link${number}`;
  const up = await statistics.announced(`${prefix}.connected`);
  if (up === undefined) return undefined;
  const connected = up === 1;
  const latency = connected ? await statistics.get(`${prefix}.latency_ave`) : undefined;
  // Corosync does not announce that a link was removed.
  if (connected && latency === undefined) return undefined;
  const seconds = latency === undefined ? undefined : Number(latency) / 1e6;
  const downs = Number(await statistics.announced(`${prefix}.down_count`));
  return { node, number, connected, latency: seconds, downs };
}

export function metrics({ links }: LinksState): Metrics {
  const all = links?.map(({ node, number, ...link }) => ({
    path: { ...nodeLabels(node), link: number },
    ...link,
  }));
  return {
    corosync_link_connected: [
      '1 if the link from this node to the other is up, else 0.',
      all?.map(({ path, connected }) => [path, connected]),
    ],
    corosync_link_latency_seconds: [
      'Average round trip of the last 2048 pings on the link.',
      all?.map(({ path, latency }) => [path, latency]),
    ],
    corosync_link_downs_total: [
      'Times that the link went down since Corosync started.',
      all?.map(({ path, downs }) => [path, downs]),
    ],
  };
}

/** All links between two nodes. */
export interface NodePairLinks {
  readonly from: Node;
  readonly to: Node;
  readonly links: number;
  /**
   * Numbers of the links that one of the two nodes reports as down; undefined if
   * neither knows.
   */
  readonly down: readonly number[] | undefined;
  /** Both nodes are in this partition. */
  readonly isInside: boolean;
}

/** Combines what the exporters of the cluster report about their links. */
export function listNodePairLinks({
  configuration,
  members,
  views,
  localId,
}: LinksState): NodePairLinks[] {
  const nodes = members ? (configuration?.nodes ?? []) : [];
  const paths = nodes.flatMap((from, i) =>
    nodes.slice(i + 1).map((to): NodePairLinks => {
      const [here, there] = [views[from.id]?.down, views[to.id]?.down];
      const down = [...(here?.[to.id] ?? []), ...(there?.[from.id] ?? [])];
      return {
        from,
        to,
        links: from.links.length,
        down: here || there ? [...new Set(down)].sort() : undefined,
        isInside: [from, to].every(({ id }) => members?.includes(id)),
      };
    }),
  );
  // Only this node's attempts to reach an absent node matter.
  return paths.filter(
    ({ from, to, isInside }) => isInside || from.id === localId || to.id === localId,
  );
}

/** One cause is said once, be it a whole link or that of a node. */
export function* problems(state: LinksState): Problems {
  const down = Object.values(state.views).flatMap((view) =>
    Object.values(view.down ?? {}),
  );
  for (const number of [...new Set(down.flat())].sort())
    yield* brokenLink(state, number);
}

function* brokenLink(state: LinksState, number: number): Problems {
  const { localId } = state;
  const paths = listNodePairLinks(state).filter(
    ({ down, isInside }) => down && isInside,
  );
  const broken = paths.filter(({ down }) => down?.includes(number));
  const [first] = broken;
  if (first === undefined) return;
  const { from, to } = first;
  // Who is at one end of each of them is to blame.
  const [one, other] = [from, to].filter((node) =>
    broken.every((path) => path.from === node || path.to === node),
  );
  if (one && other) {
    const command = commandOnNode(to.id === localId ? to : from, localId, LINKS);
    const about = `Link ${number} between ${from.name} and ${to.name}`;
    yield warning(about, 'is down', { command });
  } else if (one) {
    yield warning(`Link ${number} of ${one.name}`, 'is down', {
      why: 'other nodes do not reach it there',
      command: commandOnNode(one, localId, 'ip -statistics link'),
    });
  } else {
    const why = 'several nodes do not reach each other there, so check its switch';
    yield warning(`Link ${number}`, 'is down', { why, command: LINKS });
  }
}

/**
 * Members that no link from this node reaches. Corosync waits before it gives them up,
 * with the settings for clouds for more than a minute.
 */
export function* silentMembers(state: LinksState): Problems {
  const { links = [], members = [] } = state;
  // A node that somebody removes from corosync.conf loses its links before it leaves.
  const silent = listConfiguredNodes(state).filter(({ id }) => {
    const own = links.filter(({ node }) => node.id === id);
    const isLost = own.length > 0 && own.every(({ connected }) => !connected);
    return isLost && members.includes(id);
  });
  const wait = Math.ceil(getFailureDetectionSeconds(state) ?? 0);
  for (const { name } of silent) {
    yield critical(name, 'does not answer', {
      why: `no link reaches it. Corosync gives it up after about ${wait} s, and its services start elsewhere only then`,
      command: sh`ping ${name}`,
      needed: 'all',
    });
  }
}
