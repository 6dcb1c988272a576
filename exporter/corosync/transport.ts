import { BlockList } from 'node:net';
import type { UdpSocket } from './client.ts';

/** The stats map has this key only while Corosync uses knet. */
export const KNET_STATS_KEY = 'stats.knet.handle.rx_crypt_packets';

/** The port of link 0 without `mcastport`. */
export const DEFAULT_PORT = 5405;

const GROUP_ADDRESSES = new BlockList();
GROUP_ADDRESSES.addSubnet('224.0.0.0', 4);
GROUP_ADDRESSES.addAddress('255.255.255.255');
GROUP_ADDRESSES.addSubnet('ff00::', 8, 'ipv6');

/** Returns the transport that Corosync uses if corosync.conf names none. */
export const getDefaultTransport = (isCorosync2: boolean): string =>
  isCorosync2 ? 'udp' : 'knet';

/** Tells the transports other than knet apart. Only udp binds a multicast or broadcast address. */
export const identifyUdpTransport = (
  sockets: readonly UdpSocket[],
  port: number,
): string =>
  sockets.some(
    (each) =>
      each.port === port &&
      GROUP_ADDRESSES.check(each.address, each.address.includes(':') ? 'ipv6' : 'ipv4'),
  )
    ? 'udp'
    : 'udpu';
