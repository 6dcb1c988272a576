import { isIPv4 } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import type { KernelNetworkFiles } from '../../../corosync/client.ts';
import type { QnetdLocation } from '../../../corosync/config.ts';
import { parseProcAddress } from '../../../corosync/udp-sockets.ts';

const DEFAULT_QNETD_PORT = 5403;

/** A row of /proc/net/tcp or tcp6 in the state ESTABLISHED: the local and the remote end. */
const CONNECTION =
  /^ *\d+: (?:0{16}(?:FFFF0000|0000FFFF))?(\w{8}:\w{4}) (?:0{16}\w{8})?(\w{8}:\w{4}) 01 /gm;
/** A complete row of /proc/net/arp: the IP address and the MAC address. */
const NEIGHBOR = /^(\S+) +\S+ +0x[26] +(\S+)/gm;

/**
 * Finds the machine to which corosync-qdevice is connected. The connection has the address even
 * if corosync.conf has a name. Undefined without a connection, with IPv6, and behind a router.
 */
export function locateQnetd(
  files: KernelNetworkFiles,
  host: string,
  port: number = DEFAULT_QNETD_PORT,
): QnetdLocation | undefined {
  // The server accepts IPv4 connections on an IPv6 socket.
  const connections = ['tcp', 'tcp6']
    .flatMap((name) => [
      ...files.readFile(`/proc/self/net/${name}`).matchAll(CONNECTION),
    ])
    .map(([, local = '', remote = '']) => ({
      local: parseEnd(local),
      remote: parseEnd(remote),
    }));
  const server = connections
    .map(({ remote }) => remote)
    .find((end) => end.port === port && (!isIPv4(host) || end.address === host));
  // A loopback address leads to a tunnel or a proxy, and not to the server.
  if (server === undefined || server.address.startsWith('127.')) return undefined;
  if (connections.some(({ local }) => isDeepStrictEqual(local, server)))
    return { isLocal: true };
  const [, , macAddress] =
    files
      .readFile('/proc/self/net/arp')
      .matchAll(NEIGHBOR)
      .find(([, address]) => address === server.address) ?? [];
  return macAddress === undefined ? undefined : { isLocal: false, macAddress };
}

function parseEnd(text: string): { readonly address: string; readonly port: number } {
  const [address = '', port = ''] = text.split(':');
  return { address: parseProcAddress(address), port: Number.parseInt(port, 16) };
}
