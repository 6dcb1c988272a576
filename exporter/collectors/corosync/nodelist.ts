import { isIP } from 'node:net';
import type { CmapConnection } from '../../corosync-client/client.ts';
import type { ConfiguredNode } from './config.ts';

/** What corosync.conf says, by its names in cmap. */
export type CmapSettings = ReadonlyMap<string, string>;

/** What the exporter knows besides cmap. */
export interface Context {
  readonly members: readonly number[];
  /** Every node that was a member since the exporter started. */
  readonly seen: readonly number[];
  readonly names: ReadonlyMap<number, string>;
}

type Address = ConfiguredNode['links'][number];

const numbers = [0, 1, 2, 3, 4, 5, 6, 7];
/** What is read of each node. */
export const nodeKeys = [
  'nodeid',
  'name',
  'quorum_votes',
  ...numbers.map((number) => `ring${number}_addr`),
];

/**
 * The nodes as corosync.conf describes them. None if one has no id: with UDP, Corosync
 * makes ids of the addresses.
 */
export function entriesIn(settings: CmapSettings): readonly ConfiguredNode[] {
  const entries: ConfiguredNode[] = [];
  for (;;) {
    const get = (key: string) => settings.get(`nodelist.node.${entries.length}.${key}`);
    const links = numbers.flatMap((number): Address[] => {
      const address = get(`ring${number}_addr`);
      return address ? [{ number, address }] : [];
    });
    const id = Number(get('nodeid') ?? 0);
    // Everything else tells nodes apart by their names.
    const isTaken = entries.some(({ name }) => name === get('name'));
    const name = (!isTaken && get('name')) || links[0]?.address;
    if (id === 0) return name === undefined ? entries : [];
    const votes = Number(get('quorum_votes') ?? 1);
    entries.push({ id, name: name ?? String(id), votes, links });
  }
}

/** Adds the members that corosync.conf does not list, and the addresses of host names. */
export async function completeNodes(
  listed: readonly ConfiguredNode[],
  { members, seen, names }: Context,
  addressesOf: (id: number) => Promise<readonly Address[]>,
): Promise<readonly ConfiguredNode[]> {
  const nodes: ConfiguredNode[] = [];
  for (const node of listed) {
    const isKnown = node.links.every(({ address }) => isIP(address));
    const found = isKnown ? [] : await addressesOf(node.id);
    const links = node.links.map(
      (link) => found.find(({ number }) => number === link.number) ?? link,
    );
    nodes.push({ ...node, links });
  }
  // With multicast, Corosync does without a list.
  const unlisted = listed.length > 0;
  for (const id of unlisted ? members : seen) {
    if (listed.some((node) => node.id === id)) continue;
    const links = await addressesOf(id);
    const name = names.get(id) ?? links[0]?.address ?? String(id);
    nodes.push({ id, name, votes: 1, links, unlisted });
  }
  return nodes;
}

/** Where a member was when it joined: `r(0) ip(192.0.2.1) r(1) ip(198.51.100.1)`. */
export async function readAddresses(
  cmap: CmapConnection,
  id: number,
  isVersion2: boolean,
): Promise<readonly Address[]> {
  const members = isVersion2 ? 'runtime.totem.pg.mrp.srp.members' : 'runtime.members';
  const found = `${await cmap.get(`${members}.${id}.ip`)}`.matchAll(
    /r\((\d+)\) ip\(([^)]+)\)/g,
  );
  return Array.from(found, ([, number, address = '']) => ({
    number: Number(number),
    address,
  }));
}
