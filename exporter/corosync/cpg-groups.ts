import type { Node } from '../model/node.ts';
import type { CorosyncConfigState } from './config.ts';

/** The part of a snapshot that says on which nodes each cluster daemon runs. */
export interface CpgGroupsState extends CorosyncConfigState {
  /** The CPG groups of the cluster's daemons, with their members. */
  readonly groups?: readonly CpgGroup[] | undefined;
  /** The IDs of the nodes in the local partition, including the local node. */
  readonly members?: readonly number[] | undefined;
}

/** A closed process group (CPG), such as the group of Pacemaker's fencer. */
export interface CpgGroup {
  readonly name: string;
  /**
   * The number of processes in the group, by node ID. It is 0 after the last process has
   * left, and missing for a node that never had one.
   */
  readonly members: Readonly<Record<number, number>>;
  /** The ID of the local process, or 0 if there is none. A restart of the daemon changes it. */
  readonly pid?: number;
  /** The ID of one process on each node that has one, by node ID. */
  readonly pids?: Readonly<Record<number, number>>;
}

/** The CPG group of Pacemaker's controller. */
export const PACEMAKER_CONTROLLER_GROUP = 'crmd';

/** The CPG groups of Pacemaker's daemons. */
export const PACEMAKER_GROUPS: ReadonlySet<string> = new Set([
  PACEMAKER_CONTROLLER_GROUP,
  'attrd',
  'cib',
  'stonith-ng',
  'pacemakerd',
]);

/** Lists the nodes that have a process in the CPG group with this name. */
export function findNodesInGroup(
  { groups = [], configuration }: Pick<CpgGroupsState, 'groups' | 'configuration'>,
  groupName: string,
): readonly Node[] {
  const processCounts = groups.find(({ name }) => name === groupName)?.members ?? {};
  return configuration?.nodes.filter(({ id }) => processCounts[id]) ?? [];
}
