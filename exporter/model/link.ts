import type { MeasuredLinkQuality } from './link-quality.ts';
import type { Node } from './node.ts';

/** One knet link from the local node to another node. */
export interface KnetLinkStatus {
  /** The node at the other end. */
  readonly node: Node;
  readonly number: number;
  readonly connected: boolean;
  /** The average round-trip time, in seconds. Undefined while the link is down. */
  readonly latencySeconds?: number | undefined;
  /** How often the link has gone down since Corosync started. */
  readonly downCount: number;
  /** The recent latency, packet loss and MTU. */
  readonly quality?: MeasuredLinkQuality | undefined;
}

/** The network interfaces that one Corosync link uses on the local node. */
export interface LocalInterfacesOfLink {
  /** The link number. */
  readonly link: number;
  /**
   * The sorted names of the interfaces at the bottom of any VLANs, bridges and bonds, which
   * are usually network cards. Empty if they are unknown.
   */
  readonly ports: readonly string[];
  /** The 802.3ad bond with `lacp_rate slow` through which all of the link's traffic passes. */
  readonly slowLacpBond?: string | undefined;
}

/** Whether any local link to a node is up. Undefined if the links are unknown. */
export function isNodeReachable(
  { links = [] }: { readonly links?: readonly KnetLinkStatus[] | undefined },
  nodeId: number,
): boolean | undefined {
  const linksToNode = links.filter(({ node }) => node.id === nodeId);
  if (linksToNode.length === 0) return undefined;
  return linksToNode.some(({ connected }) => connected);
}

/** A reason on the local node why a link reaches no other node. */
export interface LocalLinkFault {
  readonly link: number;
  /** The observation, as a clause that starts with the name of the node. */
  readonly cause: string;
  readonly command: string;
}
