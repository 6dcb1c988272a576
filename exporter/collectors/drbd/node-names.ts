import { hostname } from 'node:os';
import { type CorosyncConfigState, findLocalNode } from '../../corosync/config.ts';

/** The placeholder that drbd-status uses for the peer of DRBD 8.4, which has no name. */
export const DRBD8_PEER_PLACEHOLDER_NAME = 'peer';

/**
 * The text that is shown in place of a node name for a DRBD 8.4 peer, if Corosync's node list
 * does not identify that peer.
 */
export const UNIDENTIFIED_PEER_DISPLAY_NAME = 'the other node';

/** The names of the cluster's nodes, to which DRBD's host names are mapped. */
export interface LocalAndPeerNodeNames {
  readonly local: string;
  /** The other nodes in Corosync's node list. Empty if Corosync has never responded. */
  readonly others: readonly string[];
}

/**
 * Returns the node names from Corosync's configuration. If Corosync has never responded,
 * the local node goes by its host name, which is also how its DRBD peers know it.
 */
export const getLocalAndPeerNodeNames = (
  state: CorosyncConfigState,
): LocalAndPeerNodeNames => ({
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
export function createHostToNodeNameMapper({
  others,
}: LocalAndPeerNodeNames): (host: string) => string {
  const resolved = new Map(others.map((name) => [name, name]));
  resolved.set(
    DRBD8_PEER_PLACEHOLDER_NAME,
    (others.length === 1 && others[0]) || UNIDENTIFIED_PEER_DISPLAY_NAME,
  );
  return (host) => {
    const node =
      resolved.get(host) ??
      others.find((name) => shortenHostName(name) === shortenHostName(host)) ??
      host;
    resolved.set(host, node);
    return node;
  };
}
