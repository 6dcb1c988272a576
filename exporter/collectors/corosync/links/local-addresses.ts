import { readdirSync, readFileSync } from 'node:fs';
import { isIPv4, isIPv6 } from 'node:net';
import { endianness } from 'node:os';
import type { KernelNetworkFiles } from '../../../corosync/client.ts';
import { normalizeAddress } from '../../../corosync/udp-sockets.ts';

/** Reads the real /proc/self/net and /sys/class/net. An interface can vanish at any time. */
export const realKernelNetworkFiles: KernelNetworkFiles = {
  readFile(path) {
    try {
      return readFileSync(path, 'utf8');
    } catch {
      return '';
    }
  },
  listDirectory(path) {
    try {
      return readdirSync(path);
    } catch {
      return [];
    }
  },
};

/**
 * Returns the name of the interface that has a local IP address, or undefined if that is
 * unknown or ambiguous. `neighbors` are the addresses of other nodes on the same network.
 *
 * `os.networkInterfaces()` needs a netlink socket, which the systemd unit forbids.
 */
export function findInterfaceOfLocalAddress(
  files: KernelNetworkFiles,
  address: string,
  neighbors: readonly string[],
): string | undefined {
  const names = new Set(
    isIPv4(address)
      ? listIpv4Interfaces(files, address, neighbors)
      : listIpv6Interfaces(files, address),
  );
  return names.size === 1 ? [...names][0] : undefined;
}

/** Whether an interface has an IP address. Undefined for a host name, or without /proc. */
export function hasLocalAddress(
  files: KernelNetworkFiles,
  address: string,
): boolean | undefined {
  const table = files.readFile(
    `/proc/self/net/${isIPv6(address) ? 'if_inet6' : 'fib_trie'}`,
  );
  if (table === '') return undefined;
  if (isIPv6(address)) return listIpv6Interfaces(files, address).length > 0;
  if (!isIPv4(address)) return undefined;
  // Each leaf of the trie is an address, followed by its routes.
  return table
    .split('|-- ')
    .some((leaf) => leaf.startsWith(`${address}\n`) && leaf.includes('/32 host LOCAL'));
}

/** /proc does not list IPv4 addresses by interface, but it has the route to each local subnet. */
function listIpv4Interfaces(
  files: KernelNetworkFiles,
  address: string,
  neighbors: readonly string[],
): readonly string[] {
  // The kernel prints an address as a number in the byte order of the host.
  const bytes = Buffer.from(address.split('.').map(Number));
  const number = endianness() === 'LE' ? bytes.readInt32LE() : bytes.readInt32BE();
  const routed = readTable(files, 'route')
    .filter(([, destination = '', gateway, , , , , mask = '']) => {
      const bits = Number.parseInt(mask, 16) | 0;
      const isLocalSubnet = gateway === '00000000' && bits !== 0;
      return (
        isLocalSubnet && (number & bits) === (Number.parseInt(destination, 16) | 0)
      );
    })
    .map(([name = '']) => name);
  if (routed.length === 0) return [];
  // /proc has only the main routing table. The ARP cache reveals policy routing.
  const resolved = readTable(files, 'arp')
    .filter(([neighbor = '']) => neighbors.includes(neighbor))
    .map(([, , , , , name = '']) => name);
  return [...routed, ...resolved];
}

const listIpv6Interfaces = (
  files: KernelNetworkFiles,
  address: string,
): readonly string[] =>
  readTable(files, 'if_inet6')
    .filter(([hex = '']) => {
      const listed = normalizeAddress(hex.replace(/.{4}(?!$)/g, '$&:'));
      return listed !== undefined && listed === normalizeAddress(address);
    })
    .map(([, , , , , name = '']) => name);

const readTable = (files: KernelNetworkFiles, name: string): readonly string[][] =>
  files
    .readFile(`/proc/self/net/${name}`)
    .split('\n')
    .map((line) => line.trim().split(/\s+/));
