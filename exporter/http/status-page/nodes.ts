import { isIP } from 'node:net';
import type { ClusterState } from '../../health/state.ts';
import type { ResourceManagerState } from '../../model/service.ts';

/**
 * The most characters of service names that the topology diagram shows below a node. A longer
 * list is replaced by the number of services.
 */
const MAX_NOTE_LENGTH = 20;

/** A node as the topology on the status page shows it. */
export interface TopologyDiagramNode {
  readonly id: number;
  /** The node's name, without the domain if all nodes share it. */
  readonly label: string;
  readonly isLocal: boolean;
  /**
   * `bad`: the node has no quorum, or Corosync is down there. `offline`: it is not a member.
   * `unknown`: the local Corosync does not report its members.
   */
  readonly state: 'good' | 'bad' | 'offline' | 'unknown';
  /** The node runs a service that cannot fail over. */
  readonly isSinglePointOfFailure: boolean;
  /** A few words below the name: the node's services, or a state such as "standby". */
  readonly note: string;
}

/** Lists the nodes in corosync.conf, with the state and the texts that the page shows. */
export function listTopologyDiagramNodes(
  state: ClusterState,
  { services, nodes: managedNodes }: ResourceManagerState,
): TopologyDiagramNode[] {
  const nodes = state.configuration?.nodes ?? [];
  const domain = findCommonDomain(nodes.map(({ name }) => name));
  return nodes.map(({ id, name }) => {
    const managed = managedNodes.find((node) => node.id === id);
    const serviceNames = services
      .filter((each) => !each.everywhere && each.nodes.includes(managed?.name ?? ''))
      .flatMap(({ names }) => names);
    const nodeState = getNodeState(id, state);
    return {
      id,
      label: name.slice(0, name.length - domain.length),
      isLocal: id === state.localId,
      state: nodeState,
      isSinglePointOfFailure: services.some(
        ({ status }) => status.node && status.node === managed?.name,
      ),
      note:
        nodeState === 'offline'
          ? 'offline'
          : (managed?.note ?? abbreviate(serviceNames)),
    };
  });
}

/** Returns the suffix that all names share, such as ".example.com", or an empty string. */
function findCommonDomain(names: readonly string[]): string {
  const [first = ''] = names;
  const domain = isIP(first) ? '' : first.replace(/^[^.]*/, '');
  return names.every((name) => name.endsWith(domain)) ? domain : '';
}

function abbreviate(serviceNames: readonly string[]): string {
  const list = serviceNames.join(', ');
  return list.length > MAX_NOTE_LENGTH ? `${serviceNames.length} services` : list;
}

function getNodeState(
  id: number,
  { up, localId, members, quorum, peerReports }: ClusterState,
): TopologyDiagramNode['state'] {
  if (members === undefined) return id === localId && !up ? 'bad' : 'unknown';
  if (!members.includes(id)) return 'offline';
  return (peerReports[id]?.quorate ?? quorum?.quorate ?? true) ? 'good' : 'bad';
}
