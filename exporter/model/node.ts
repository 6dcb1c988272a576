import { wrapCommandInSsh } from '../util/shell.ts';

/** A cluster node, as Corosync identifies it. */
export interface Node {
  /** Corosync's `nodeid`. */
  readonly id: number;
  /** The name in corosync.conf, or else the address of the node's first link. */
  readonly name: string;
}

/** Returns the labels that identify a node in metrics and health checks. */
export const getNodeMetricLabels = ({
  id,
  name,
}: Node): { node: string; node_id: number } => ({
  node_id: id,
  node: name,
});

/** Returns what to type on the local node to run a command on the given node. */
export const wrapCommandInSshIfRemote = (
  { id, name }: Node,
  localId: number | undefined,
  command: string,
): string => (id === localId ? command : wrapCommandInSsh(name, command));

/** How often one node has joined and left the local partition. */
export interface NodeJoinLeaveCounts {
  readonly node: Node;
  readonly joins: number;
  readonly leaves: number;
}
