import { getLocalNodeName } from '../corosync/config.ts';
import { listAllNamesOfNode } from '../health/resource-managers.ts';
import type { ClusterState } from '../health/state.ts';
import type { CephDaemon } from '../model/ceph.ts';
import type { ComponentReading } from '../model/component.ts';
import type { RebootBlocker, RebootQuestion, RebootRequest } from '../model/reboot.ts';

/** What an exporter knows about a request, besides the snapshot. */
export interface RebootCircumstances extends Omit<RebootRequest, 'node'> {
  /**
   * Whether the exporter joins the exporters' CPG groups: the setting `cpg.join`. The reboot
   * lock is unavailable without them.
   */
  readonly joinsGroups: boolean;
  readonly listCephDaemons: () => readonly CephDaemon[];
  /** Why collectors could not bring their data up to date, in full sentences. */
  readonly refreshFailures?: readonly string[];
}

/** The question for the blockers of this directory, which know more than those of a collector. */
export type ExporterRebootQuestion = RebootQuestion & RebootCircumstances;

/** A blocker that belongs to no collector. */
export type ExporterRebootBlocker = RebootBlocker<ClusterState, ExporterRebootQuestion>;

/**
 * Creates the question about a node. `name` is a name in Corosync, Pacemaker or Proxmox VE,
 * and defaults to the local node.
 */
export function createRebootQuestion(
  state: ClusterState,
  name?: string,
): RebootQuestion {
  const { manager } = state;
  const aliases = listAllNamesOfNode(state, name);
  // A node that only Pacemaker still lists has been removed.
  const id = state.configuration?.nodes.find((node) => aliases.includes(node.name))?.id;
  const shownName = state.up && id === undefined ? (name ?? '') : aliases[0];
  return {
    manager,
    node: { id, name: shownName ?? name ?? getLocalNodeName(state), aliases },
  };
}

/** Returns the reading of a collector's component. Undefined for Corosync, which has none. */
export const getReading = (
  state: ClusterState,
  collectorName: string,
): ComponentReading | undefined => Reflect.get(state, collectorName);
