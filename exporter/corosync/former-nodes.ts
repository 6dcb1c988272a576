import { isIP } from 'node:net';
import type { ConfiguredNode, RunningCorosyncConfig } from './config.ts';

/** What tells the machine behind a node ID from its successor. */
interface Identity {
  readonly name: string;
  /** The IP addresses by link number. A link is missing while only its host name is known. */
  readonly ips: ReadonlyMap<number, string>;
}

/**
 * Decides when a node ID stops standing for a machine: when it leaves the nodelist, or gets
 * another name or address. See docs/development/design/event-history.md.
 */
export class FormerNodeDetector {
  readonly #identities: Map<number, Identity>;

  /** `recordedNames` are the names by node ID from before the exporter's start. */
  constructor(recordedNames: ReadonlyMap<number, string>) {
    this.#identities = new Map(
      Array.from(recordedNames, ([id, name]) => [id, { name, ips: new Map() }]),
    );
  }

  /**
   * Returns the IDs whose machine has gone since the last call, and the `recordedIds` that are not
   * in the nodelist. Peers can send records about a machine that this exporter has never met.
   */
  update(
    { nodes, hasNodeList, hash }: RunningCorosyncConfig,
    recordedIds: Iterable<number> = [],
  ): readonly number[] {
    // After a rejected reload, cmap can lack nodes that Corosync still has.
    if (hash === undefined) return [];
    // Without a nodelist, a node that is off looks like one that was removed.
    const formerIds = [...new Set([...this.#identities.keys(), ...recordedIds])].filter(
      (id) => hasNodeList && !nodes.some((node) => node.id === id),
    );
    for (const id of formerIds) this.#identities.delete(id);
    const results = nodes.map((node) => compare(node, this.#identities.get(node.id)));
    // A single node can be Debian's stock cluster, which a real one replaces.
    const hasClusterMoved =
      !results.includes('same') &&
      results.filter((each) => each === 'moved').length > 1;
    for (const [index, { id, name, links }] of nodes.entries()) {
      const result = results[index];
      if (result === 'renamed' || (result === 'moved' && !hasClusterMoved)) {
        formerIds.push(id);
        this.#identities.delete(id);
      }
      const ips = new Map<number, string>();
      for (const { number, address } of links) {
        const ip = isIP(address) ? address : this.#identities.get(id)?.ips.get(number);
        if (ip) ips.set(number, ip);
      }
      this.#identities.set(id, { name, ips });
    }
    return formerIds;
  }
}

/** Compares a node with what is known of its ID, by its name and the first link that both have. */
function compare(
  { name, links }: ConfiguredNode,
  known: Identity | undefined,
): 'same' | 'renamed' | 'moved' | 'unknown' {
  if (!known) return 'unknown';
  if (name !== known.name) return 'renamed';
  const link = links.find(
    ({ number, address }) => isIP(address) && known.ips.has(number),
  );
  if (!link) return 'unknown';
  return link.address === known.ips.get(link.number) ? 'same' : 'moved';
}
