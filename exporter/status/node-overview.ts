import { isIP } from 'node:net';
import { isUnableToFormCluster } from '../corosync/membership.ts';
import type { ClusterState } from '../health/state.ts';
import { groupBy } from '../util/group-by.ts';

/**
 * The state of a node in the local node's view. `offline`: it is not a member of the local
 * partition. `unknown`: the local Corosync does not report its members.
 */
export type NodeMembershipState =
  'online' | 'noQuorum' | 'corosyncDown' | 'offline' | 'unknown';

/** A node as the status page and the `status` command show it. */
export interface NodeOverview {
  readonly id: number;
  /** The node's name in corosync.conf. */
  readonly name: string;
  /** The node's name, without the domain if all nodes share it. */
  readonly label: string;
  readonly isLocal: boolean;
  readonly state: NodeMembershipState;
  /** The state in words, such as "no quorum". */
  readonly stateText: string;
  /** Why the node accepts no services, such as `standby`. */
  readonly note: string | undefined;
  /** The node is Pacemaker's Designated Controller. */
  readonly isDc: boolean;
  /** Pacemaker waits for the node to be fenced. */
  readonly isUnclean: boolean;
  /** The names of the services that are active there, except clones that run on every node. */
  readonly services: readonly string[];
  /** The node runs a service that cannot, or might not, fail over. */
  readonly isSinglePointOfFailure: boolean;
}

const STATE_TEXTS: Readonly<Record<NodeMembershipState, string>> = {
  online: 'online',
  noQuorum: 'no quorum',
  corosyncDown: 'no answer from Corosync',
  offline: 'offline',
  unknown: 'unknown',
};

/** Lists the nodes in corosync.conf, with their state and their services. */
export function listNodeOverviews(state: ClusterState): NodeOverview[] {
  const { services, nodes: managedNodes } = state.manager;
  const nodes = state.configuration?.nodes ?? [];
  const domain = findCommonDomain(nodes.map(({ name }) => name));
  const placements = groupBy(
    services.flatMap(({ everywhere, nodes, names }) =>
      everywhere ? [] : nodes.map((node) => ({ node, names })),
    ),
    ({ node }): string | undefined => node,
  );
  const nodesAtRisk = new Set(services.map(({ status }) => status.node));
  return nodes.map(({ id, name }) => {
    const managed = managedNodes.find((node) => node.id === id);
    const pacemakerNode = state.pacemaker.status?.nodes.find((node) => node.id === id);
    const nodeState = getNodeState(id, state);
    // A partition without quorum cannot tell whether the other nodes are running.
    const isUnreachable = nodeState === 'offline' && state.quorum?.quorate === false;
    return {
      id,
      name,
      label: name.slice(0, name.length - domain.length),
      isLocal: id === state.localId,
      state: nodeState,
      stateText: isUnreachable ? 'unreachable' : STATE_TEXTS[nodeState],
      note: managed?.note,
      isDc: pacemakerNode?.dc ?? false,
      isUnclean: pacemakerNode?.unclean ?? false,
      services: (placements.get(managed?.name) ?? []).flatMap(({ names }) => names),
      isSinglePointOfFailure: managed !== undefined && nodesAtRisk.has(managed.name),
    };
  });
}

/** Returns the suffix that all names share, such as ".example.com", or an empty string. */
function findCommonDomain(names: readonly string[]): string {
  const [first = ''] = names;
  const domain = isIP(first) ? '' : first.replace(/^[^.]*/, '');
  return names.every((name) => name.endsWith(domain)) ? domain : '';
}

function getNodeState(id: number, state: ClusterState): NodeMembershipState {
  const { up, localId, members, quorum, peerReports } = state;
  if (isUnableToFormCluster(state)) return 'unknown';
  if (members === undefined) return id === localId && !up ? 'corosyncDown' : 'unknown';
  if (!members.includes(id)) return 'offline';
  return (peerReports[id]?.quorate ?? quorum?.quorate ?? true) ? 'online' : 'noQuorum';
}
