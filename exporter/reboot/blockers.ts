import { getLocalNodeName } from '../corosync/config.ts';
import { findNodesOutsidePartition } from '../corosync/membership.ts';
import { groupProblemsIntoMessages } from '../health/messages.ts';
import { listAllNamesOfNode } from '../health/resource-managers.ts';
import type { ClusterState } from '../health/state.ts';
import { getStatusIfAvailable } from '../model/component.ts';
import type { Problem } from '../model/problem.ts';
import type { RebootAnswer } from '../model/reboot.ts';
import type { ResourceManagerState } from '../model/service.ts';
import { formatList } from '../util/text.ts';
import { findManualRebootProcedure } from './procedure.ts';

/** Whether a node may reboot, and why. */
export type RebootDecision = Pick<
  RebootAnswer,
  'yes' | 'reason' | 'permanent' | 'procedure'
>;

/**
 * Decides from one snapshot whether a node can reboot without an outage. Anything unknown
 * is a refusal. `node` is a name in Corosync, Pacemaker or Proxmox VE, and defaults to the
 * local node.
 */
export function decideReboot(state: ClusterState, node?: string): RebootDecision {
  const { manager } = state;
  const aliases = listAllNamesOfNode(state, node);
  const unlisted = refuseUnlistedNode(aliases, state, manager, node);
  if (unlisted !== undefined)
    return {
      yes: false,
      reason: unlisted,
      permanent: state.configuration !== undefined,
    };
  const blocked =
    refuseForDisabledCollector(state) ?? refuseForProblems(aliases, state);
  if (blocked !== undefined) return blocked;
  const refusal = refuseDuringTransition(state);
  return refusal === undefined
    ? { yes: true, reason: describeApproval(aliases, manager) }
    : { yes: false, reason: refusal };
}

/** Whether a problem forbids rebooting the node that has these names. */
export function blocksReboot(
  aliases: readonly string[],
  { labels, blocksRebootOf }: Problem,
): boolean {
  if (blocksRebootOf === 'all') return true;
  if (blocksRebootOf === 'others') return !aliases.some((name) => name === labels.node);
  return blocksRebootOf.some((name) => aliases.includes(name));
}

/** Lists the problems that forbid rebooting the node that has these names. */
export function findRebootBlockers(
  aliases: readonly string[],
  state: ClusterState,
): readonly Problem[] {
  // A node that is already offline takes no service with it.
  const isOffline = findNodesOutsidePartition(state).some(({ name }) =>
    aliases.includes(name),
  );
  return state.problems
    .filter((problem) => blocksReboot(aliases, problem))
    .filter(({ blocksRebootOf }) => !isOffline || typeof blocksRebootOf === 'string');
}

/** Returns Corosync's ID of the node with this name, or of the local node. */
export function findNodeId(state: ClusterState, name?: string): number | undefined {
  const aliases = listAllNamesOfNode(state, name);
  return state.configuration?.nodes.find((node) => aliases.includes(node.name))?.id;
}

/** Returns the error message for a node name that is not in the cluster. */
export const formatUnknownNodeError = (
  nodes: readonly string[] = [],
  name = '',
): string =>
  `Unknown node ${JSON.stringify(name)}. The cluster nodes are ${formatList(nodes)}.`;

function refuseUnlistedNode(
  aliases: readonly string[],
  { up, configuration }: ClusterState,
  manager: ResourceManagerState,
  node?: string,
): string | undefined {
  // While Corosync is down, the names may be unknown, and CorosyncDown refuses anyway.
  if (!up) return undefined;
  // A node that only Pacemaker still lists has been removed.
  const listed = configuration?.nodes.map(({ name }) => name) ?? [];
  if (listed.some((name) => aliases.includes(name))) return undefined;
  return manager.nodes.some(({ id, name }) => name === node && id === undefined)
    ? `${node} is a Pacemaker remote node, and may-reboot covers Corosync nodes only. Put it in standby, and wait until its resources have moved.`
    : formatUnknownNodeError(listed, node);
}

/** Refuses every reboot while the component of a disabled collector is not known to be absent. */
function refuseForDisabledCollector(state: ClusterState): RebootDecision | undefined {
  const { pacemaker, proxmox, drbd, settings } = state;
  const components = [
    { collector: 'pacemaker', name: 'Pacemaker', reading: pacemaker },
    { collector: 'proxmox', name: 'Proxmox VE', reading: proxmox },
    { collector: 'drbd', name: 'DRBD', reading: drbd },
  ].filter(({ collector }) => settings.disabledCollectors?.includes(collector));
  const running = components.find(({ reading }) => reading.isInstalled);
  const unknown =
    running ?? components.find(({ reading }) => reading.isInstalled !== false);
  if (unknown === undefined) return undefined;
  const evidence = running
    ? `${unknown.name} is running`
    : `Corosync does not show now whether ${unknown.name} is running`;
  return {
    yes: false,
    reason: `The effects of a reboot are unknown: ${evidence}, and collector.${unknown.collector} is false on ${getLocalNodeName(state)}.`,
    permanent: running !== undefined,
  };
}

function refuseForProblems(
  aliases: readonly string[],
  state: ClusterState,
): RebootDecision | undefined {
  const blockers = findRebootBlockers(aliases, state);
  const messages = groupProblemsIntoMessages(blockers);
  if (messages.length === 0) return undefined;
  const reasons = messages.map(({ text }) => text).join(' ');
  const reason = `Do not reboot ${aliases[0] ?? 'this node'}. ${reasons}`;
  const procedure = findManualRebootProcedure(state, blockers);
  return procedure
    ? { yes: false, reason, permanent: true, procedure }
    : { yes: false, reason };
}

/**
 * Returns a reason to refuse a reboot while the failover simulation after a Pacemaker change
 * is still running. A resource may be moving, and it is not yet known whether it starts on
 * its target.
 */
function refuseDuringTransition({ pacemaker }: ClusterState): string | undefined {
  const { isSimulationPending, exceededSimulationLimit: limit } =
    getStatusIfAvailable(pacemaker) ?? {};
  if (limit) return `The effects of a reboot are unknown, because ${limit}.`;
  return isSimulationPending
    ? 'Do not reboot yet. The cluster state has changed, and the failover simulation is still running. Try again in 10 s.'
    : undefined;
}

/**
 * Returns the message that approves a reboot, which names the services that are pinned to the
 * node and stop with it. The released playbooks run every line that starts with `ha-manager`,
 * so only the stop commands may have their own line.
 */
function describeApproval(
  aliases: readonly string[],
  { services }: ResourceManagerState,
): string {
  const pinned = services.filter(({ pinnedNodes }) =>
    pinnedNodes?.some((node) => aliases.includes(node)),
  );
  const names = pinned.flatMap((service) => service.names);
  const outage =
    names.length > 0 ? ` ${formatList(names)} will be down until it returns.` : '';
  const commands = pinned.flatMap(({ status }) => status.stopCommand ?? []);
  return [`${aliases[0]} may reboot.${outage}`, ...commands].join('\n');
}
