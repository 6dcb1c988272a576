import { type CpgGroupsState, findNodesInGroup } from '../corosync/cpg-groups.ts';
import type { CheckDefinition } from '../model/check.ts';
import {
  type ComponentReading,
  createReading,
  NOT_INSTALLED,
  UNKNOWN_COMPONENT,
} from '../model/component.ts';
import { createProblem, type Problem } from '../model/problem.ts';
import { explainMissingStatusHelper } from './helper-problems.ts';

/**
 * The names that identify cluster software running on top of Corosync, such as Pacemaker: its
 * product name, CPG group and systemd units.
 */
export interface MonitoredDaemonDescriptor {
  /** The product name that messages show. */
  readonly name: string;
  /**
   * The name of the daemon's CPG group. The group shows that the daemon runs, even if the
   * helper service that publishes its status does not.
   */
  readonly group: string;
  /** The systemd unit of the daemon. */
  readonly service: string;
  /** The systemd unit of the helper that publishes the daemon's status. */
  readonly helper: string;
}

/**
 * Says why there is no status for a daemon whose helper service has published nothing:
 * `unwatched` if the daemon's CPG group shows that it runs in the cluster, and not installed
 * otherwise.
 */
export const classifyDaemonWithoutStatus = (
  { group }: MonitoredDaemonDescriptor,
  state: CpgGroupsState,
): ComponentReading<never> =>
  findNodesInGroup(state, group).length > 0
    ? createReading('unwatched')
    : NOT_INSTALLED;

/** Tells from the CPG groups whether a daemon runs. That is unknown if they are. */
export const detectDaemon = (
  daemon: MonitoredDaemonDescriptor,
  state: CpgGroupsState,
): ComponentReading<never> =>
  state.groups && state.configuration
    ? classifyDaemonWithoutStatus(daemon, state)
    : UNKNOWN_COMPONENT;

/**
 * Reports a daemon that runs, but whose status the exporter cannot read. If the daemon runs
 * on other nodes only, the problem is informational, because the exporters on those nodes
 * monitor it.
 */
export function* findMissingStatusHelper(
  daemon: MonitoredDaemonDescriptor,
  inputs: Pick<CpgGroupsState, 'groups' | 'configuration' | 'localId'> & {
    readonly hasHelper: boolean;
    readonly localNodeName: string;
  },
  check: CheckDefinition<'software' | 'node'>,
): Iterable<Problem> {
  if (inputs.hasHelper) return;
  const nodes = findNodesInGroup(inputs, daemon.group);
  const runsLocally = nodes.some(({ id }) => id === inputs.localId);
  yield createProblem(
    check,
    { software: daemon.name, node: inputs.localNodeName },
    {
      ...explainMissingStatusHelper(daemon.helper),
      forSeconds: runsLocally ? undefined : Infinity,
      blocksRebootOf: runsLocally ? nodes.map(({ name }) => name) : [],
    },
  );
}
