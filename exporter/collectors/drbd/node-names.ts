import { hostname } from 'node:os';
import { type ConfigurationState, findLocalNode } from '../corosync/config.ts';

/** The placeholder that drbd-status uses for the peer of DRBD 8.4, which has no name. */
export const UNNAMED_PEER = 'peer';

/**
 * The text that is shown in place of a node name for a DRBD 8.4 peer, if Corosync's node list
 * does not identify that peer.
 */
export const UNKNOWN_NODE = 'the other node';

/** The names of the cluster's nodes, to which DRBD's host names are mapped. */
export interface NodeNames {
  readonly local: string;
  /** The other nodes in Corosync's node list. Empty if Corosync has never responded. */
  readonly others: readonly string[];
}

/**
 * Returns the node names from Corosync's configuration. If Corosync has never responded,
 * the local node goes by its host name, which is also how its DRBD peers know it.
 */
export const getNodeNames = (state: ConfigurationState): NodeNames => ({
  local: findLocalNode(state)?.name ?? hostname(),
  others: (state.configuration?.nodes ?? [])
    .filter(({ id }) => id !== state.localId)
    .map(({ name }) => name),
});

/** Returns a host name in lower case and without its domain. */
export const shortenHostName = (name: string): string =>
  name.toLowerCase().replace(/\..*/, '');

/**
 * Returns a function that maps the host name of a DRBD peer to its Corosync node name.
 * Either name may lack the domain. A host outside of the cluster keeps its name.
 */
export function createPeerResolver({ others }: NodeNames): (host: string) => string {
  const resolved = new Map(others.map((name) => [name, name]));
  resolved.set(UNNAMED_PEER, (others.length === 1 && others[0]) || UNKNOWN_NODE);
  return (host) => {
    const node =
      resolved.get(host) ??
      others.find((name) => shortenHostName(name) === shortenHostName(host)) ??
      host;
    resolved.set(host, node);
    return node;
  };
}
