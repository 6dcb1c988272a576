import { readFile } from 'node:fs/promises';
import { isIP, SocketAddress } from 'node:net';
import { endianness } from 'node:os';
import type { UdpSocket } from './client.ts';

/**
 * Lists the UDP sockets of this network namespace, which the exporter shares with Corosync.
 * Resolves to undefined if /proc does not show them.
 */
export async function listUdpSockets(): Promise<readonly UdpSocket[] | undefined> {
  const read = (name: string) =>
    readFile(`/proc/self/net/${name}`, 'utf8').catch(() => undefined);
  // udp6 is missing if IPv6 is disabled.
  const [ipv4, ipv6 = ''] = await Promise.all([read('udp'), read('udp6')]);
  return ipv4 === undefined ? undefined : parseUdpTable(ipv4 + ipv6);
}

/** Parses the local addresses in /proc/net/udp or /proc/net/udp6. */
export function parseUdpTable(table: string): readonly UdpSocket[] {
  const rows = table.matchAll(/^ *\d+: ([0-9A-F]{8}|[0-9A-F]{32}):([0-9A-F]{4}) /gm);
  return Array.from(rows, ([, hex = '', port = '']) => ({
    address: parseProcAddress(hex),
    port: Number.parseInt(port, 16),
  }));
}

/** Parses an IP address in a socket table of /proc/net, which prints each 32 bits as a number. */
export function parseProcAddress(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  const address =
    bytes.length === 4
      ? bytes.join('.')
      : bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:');
  return normalizeAddress(address) ?? address;
}

/** Returns the shortest form of an IP address, without a zone. Undefined for a host name. */
export function normalizeAddress(text: string): string | undefined {
  const address = text.replace(/%.*/, '');
  const version = isIP(address);
  if (version === 0) return undefined;
  return version === 4
    ? address
    : new SocketAddress({ address, family: 'ipv6' }).address;
}
