import type { KernelNetworkFiles } from '../../../corosync/client.ts';
import type { ConfiguredNode } from '../../../corosync/config.ts';
import type { LocalInterfacesOfLink } from '../../../model/link.ts';
import { findInterfaceOfLocalAddress } from './local-addresses.ts';

/** The kernel's directory of network interfaces. */
export const SYSFS = '/sys/class/net';
/** IFF_LOOPBACK and IFF_NOARP, which mark loopback, dummy, VRF and tunnel interfaces. */
const ROUTED_INTERFACE_FLAGS = 0x8 | 0x80;
/** The kernel's limit for stacked interfaces. */
const MAX_NESTING_DEPTH = 8;

/** Determines which network interfaces each Corosync link of the local node uses. */
export function readLocalInterfacesOfLinks(
  files: KernelNetworkFiles,
  nodes: readonly ConfiguredNode[],
  localId: number | undefined,
): readonly LocalInterfacesOfLink[] {
  const { links = [] } = nodes.find(({ id }) => id === localId) ?? {};
  return links.map(({ number, address }) => {
    const neighbors = nodes
      .flatMap((node) => node.links)
      .filter((link) => link.number === number)
      .map((link) => link.address);
    const name = findInterfaceOfLocalAddress(files, address, neighbors);
    // The traffic of an address on a loopback or tunnel interface can take any route.
    if (name === undefined || isRoutedInterface(files, name))
      return { link: number, ports: [] };
    return { link: number, ...resolveInterface(files, name, MAX_NESTING_DEPTH) };
  });
}

const isRoutedInterface = (files: KernelNetworkFiles, name: string): boolean =>
  (Number(files.readFile(`${SYSFS}/${name}/flags`)) & ROUTED_INTERFACE_FLAGS) !== 0;

/** Follows an interface down through VLANs, bridges and bonds. */
function resolveInterface(
  files: KernelNetworkFiles,
  name: string,
  remainingDepth: number,
): Omit<LocalInterfacesOfLink, 'link'> {
  if (remainingDepth < 0) return { ports: [] };
  const entries = files.listDirectory(`${SYSFS}/${name}`);
  const lower = entries
    .flatMap((entry) => /^lower_(.+)/.exec(entry)?.[1] ?? [])
    .map((each) => resolveInterface(files, each, remainingDepth - 1))
    // The other ports of a bridge lead to guests.
    .filter(
      ({ ports }) =>
        !entries.includes('bridge') || ports.some((port) => isNetworkCard(files, port)),
    );
  if (lower.length === 0) return { ports: [name] };
  const ports = [...new Set(lower.flatMap((each) => each.ports))].sort();
  if (lower.length === 1) return { ports, slowLacpBond: lower[0]?.slowLacpBond };
  return { ports, slowLacpBond: isSlowLacpBond(files, name) ? name : undefined };
}

const isNetworkCard = (files: KernelNetworkFiles, name: string): boolean =>
  files.listDirectory(`${SYSFS}/${name}`).includes('device');

const isSlowLacpBond = (files: KernelNetworkFiles, name: string): boolean =>
  files.readFile(`${SYSFS}/${name}/bonding/mode`).startsWith('802.3ad') &&
  files.readFile(`${SYSFS}/${name}/bonding/lacp_rate`).startsWith('slow');
