import { isIPv6 } from 'node:net';
import { domainToASCII } from 'node:url';

/** Wider than the rules of DNS, because /etc/hosts can have names such as `node_1`. */
const HOST_NAME = /^[\p{L}\p{M}\p{N}_-]+(?:\.[\p{L}\p{M}\p{N}_-]+)*\.?$/u;
const IPV6_ZONE = /%[^\s/]+$/;

/**
 * Whether a text has the syntax of an IP address or a host name. It does not resolve the name,
 * because the settings can be meant for another machine.
 */
export function isPossibleHost(text: string): boolean {
  // isIPv6() refuses some names of interfaces as a zone, such as br_lan.
  if (text.includes(':')) return isIPv6(text.replace(IPV6_ZONE, ''));
  // Like the resolver, and unlike isIPv4(), this accepts short forms such as 0 and 127.1.
  if (/^[\d.]+$/.test(text)) return domainToASCII(text) !== '';
  return HOST_NAME.test(text);
}
