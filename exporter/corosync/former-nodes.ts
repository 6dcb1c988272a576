import { isIP } from 'node:net';
import type { RunningCorosyncConfig } from './config.ts';

/** What tells the machine behind a node ID from its successor. */
interface Identity {
  readonly name: string;
  /** The IP address of the first link. Undefined while only a host name is known. */
  readonly ip?: string | undefined;
}

/**
 * Decides when a node ID stops standing for a machine: when it leaves the nodelist, or gets
 * another name or address. See docs/design/event-history.md.
 */
export class FormerNodeDetector {
  readonly #identities: Map<number, Identity>;

  /** `recordedNames` are the names by node ID from before the exporter's start. */
  constructor(recordedNames: ReadonlyMap<number, string>) {
    this.#identities = new Map(
      Array.from(recordedNames, ([id, name]) => [id, { name }]),
    );
  }

  /** Returns the IDs whose machine has gone since the last call. */
  update({ nodes, hasNodeList, hash }: RunningCorosyncConfig): readonly number[] {
    // After a rejected reload, cmap can lack nodes that Corosync still has.
    if (hash === undefined) return [];
    // Without a nodelist, a node that is off looks like one that was removed.
    const formerIds = [...this.#identities.keys()].filter(
      (id) => hasNodeList && !nodes.some((node) => node.id === id),
    );
    for (const id of formerIds) this.#identities.delete(id);
    for (const { id, name, links } of nodes) {
      const known = this.#identities.get(id) ?? { name };
      const address = links[0]?.address ?? '';
      const ip = isIP(address) ? address : undefined;
      const isSame = name === known.name && (!ip || !known.ip || ip === known.ip);
      if (!isSame) formerIds.push(id);
      this.#identities.set(id, { name, ip: ip ?? (isSame ? known.ip : undefined) });
    }
    return formerIds;
  }
}
