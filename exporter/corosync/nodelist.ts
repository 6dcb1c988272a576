import { isIP } from 'node:net';
import type { CmapConnection } from './client.ts';
import type { ConfiguredNode, LinkAddress } from './config.ts';

/** The settings from corosync.conf, by their cmap keys. */
export type CmapSettings = ReadonlyMap<string, string>;

/**
 * The node IDs and names that the exporter has learned from membership events and earlier
 * reads. They supplement the `nodelist` of corosync.conf.
 */
export interface KnownMemberIdsAndNames {
  /** The IDs of the current members. */
  readonly members: readonly number[];
  /** The IDs of all nodes that have been members since the exporter started. */
  readonly seen: readonly number[];
  /** The last known name of each node, by node ID. */
  readonly names: ReadonlyMap<number, string>;
}

/** The numbers that a knet link can have. */
export const LINK_NUMBERS: readonly number[] = [0, 1, 2, 3, 4, 5, 6, 7];

/** The keys that are read for each entry of the `nodelist`. */
export const NODELIST_ENTRY_KEYS: readonly string[] = [
  'nodeid',
  'name',
  'quorum_votes',
  ...LINK_NUMBERS.map((number) => `ring${number}_addr`),
];

/**
 * Parses the `nodelist`. The result is empty if an entry has no `nodeid`: with UDP,
 * Corosync then derives the IDs from the addresses.
 */
export function parseNodelist(settings: CmapSettings): readonly ConfiguredNode[] {
  const nodes: ConfiguredNode[] = [];
  for (;;) {
    const get = (key: string) => settings.get(`nodelist.node.${nodes.length}.${key}`);
    const links = LINK_NUMBERS.flatMap((number): LinkAddress[] => {
      const address = get(`ring${number}_addr`);
      return address ? [{ number, address }] : [];
    });
    const id = Number(get('nodeid') ?? 0);
    // The rest of the exporter identifies nodes by name, so names must be unique.
    const isDuplicateName = nodes.some(({ name }) => name === get('name'));
    const name = (!isDuplicateName && get('name')) || links[0]?.address;
    if (id === 0) return name === undefined ? nodes : [];
    const votes = Number(get('quorum_votes') ?? 1);
    nodes.push({ id, name: name ?? String(id), votes, links });
  }
}

/**
 * Completes the nodes of the `nodelist`: replaces host names with IP addresses, and adds
 * the members that are not listed.
 */
export async function addResolvedIpsAndUnlistedMembers(
  listed: readonly ConfiguredNode[],
  { members, seen, names }: KnownMemberIdsAndNames,
  readAddresses: (id: number) => Promise<readonly LinkAddress[]>,
): Promise<readonly ConfiguredNode[]> {
  const nodes: ConfiguredNode[] = [];
  for (const node of listed) {
    const hasOnlyIps = node.links.every(({ address }) => isIP(address));
    const resolved = hasOnlyIps ? [] : await readAddresses(node.id);
    const links = node.links.map(
      (link) => resolved.find(({ number }) => number === link.number) ?? link,
    );
    nodes.push({ ...node, links });
  }
  // With multicast, Corosync needs no nodelist.
  const hasNodeList = listed.length > 0;
  for (const id of hasNodeList ? members : seen) {
    if (listed.some((node) => node.id === id)) continue;
    const links = await readAddresses(id);
    const name = names.get(id) ?? links[0]?.address ?? String(id);
    nodes.push({ id, name, votes: 1, links, unlisted: hasNodeList });
  }
  return nodes;
}

/**
 * Reads the addresses that a member had when it joined. In cmap, they have the form
 * `r(0) ip(192.0.2.1) r(1) ip(198.51.100.1)`.
 */
export async function readMemberAddresses(
  cmap: CmapConnection,
  id: number,
  isCorosync2: boolean,
): Promise<readonly LinkAddress[]> {
  const prefix = isCorosync2 ? 'runtime.totem.pg.mrp.srp.members' : 'runtime.members';
  const text = `${await cmap.get(`${prefix}.${id}.ip`)}`;
  return Array.from(
    text.matchAll(/r\((\d+)\) ip\(([^)]+)\)/g),
    ([, number, address = '']) => ({ number: Number(number), address }),
  );
}
