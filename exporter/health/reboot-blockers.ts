import { getReadingValue } from '../collectors/corosync/daemon.ts';
import { findAbsentNodes } from '../collectors/corosync/membership.ts';
import { type ClusterState, describeResourceManagers } from '../collectors/index.ts';
import { formatList, messagesOf } from '../model/legacy-report.ts';
import type { ResourceManager } from '../model/service.ts';
import { blocksReboot, evaluateChecks, findNodeAliases } from './evaluate.ts';

/** May a node reboot now? What is not known counts as no. */
export interface RebootDecision {
  readonly yes: boolean;
  readonly reason: string;
}

/**
 * `node` is its name for Corosync, Pacemaker or Proxmox VE; without one, this node is
 * meant.
 */
export function decideReboot(state: ClusterState, node?: string): RebootDecision {
  const manager = describeResourceManagers(state);
  const names = findNodeAliases(state, manager, node);
  const objection =
    whyUnknown(names, state, node) ??
    whyNeeded(names, state, manager) ??
    whyUncertain(state);
  return objection === undefined
    ? { yes: true, reason: consent(names, manager) }
    : { yes: false, reason: objection };
}

/** While Corosync is stopped, nobody knows the names. */
function whyUnknown(
  names: readonly string[],
  { up, configuration }: ClusterState,
  node?: string,
): string | undefined {
  // A node that only Pacemaker lists was removed.
  const listed = configuration?.nodes.map(({ name }) => name) ?? [];
  const isListed = listed.some((name) => names.includes(name));
  return up && !isListed ? describeUnknownNode(listed, node) : undefined;
}

function whyNeeded(
  names: readonly string[],
  state: ClusterState,
  manager: ResourceManager,
): string | undefined {
  // Who is away already takes nothing along.
  const isAway = findAbsentNodes(state).some(({ name }) => names.includes(name));
  const reasons = evaluateChecks({ ...state, alerts: [] }, manager)
    .filter((problem) => blocksReboot(names, problem))
    .filter(({ needed }) => !isAway || typeof needed === 'string');
  const texts = messagesOf(reasons).map(({ text }) => text);
  return texts.join(' ') || undefined;
}

/** A service can be on its way, and perhaps it cannot start where it goes. */
const whyUncertain = ({ pacemaker }: ClusterState): string | undefined =>
  getReadingValue(pacemaker)?.settling
    ? 'Something has just changed in Pacemaker. Ask again in some seconds.'
    : undefined;

/** Names the services that may run on this node only, and so stop with it. */
function consent(names: readonly string[], { services }: ResourceManager): string {
  const pinned = services.filter(
    ({ status: fate, nodes }) =>
      fate.level === 'off' && nodes.some((node) => names.includes(node)),
  );
  const stopping = pinned.flatMap((service) => service.names);
  const stop = stopping.length > 1 ? 'stop' : 'stops';
  const meanwhile =
    stopping.length > 0 ? ` ${formatList(stopping)} ${stop} meanwhile.` : '';
  // Proxmox VE does not stop them for its maintenance, and waits.
  const first = pinned
    .map(({ status: fate }) => fate.command ?? '')
    .filter((command) => command.startsWith('ha-manager set '));
  return [`The other nodes can do without ${names[0]}.${meanwhile}`, ...first].join(
    '\n',
  );
}

/** Corosync's id of the node; undefined if nobody knows the name. */
export function findNodeId(state: ClusterState, name?: string): number | undefined {
  const names = findNodeAliases(state, describeResourceManagers(state), name);
  return state.configuration?.nodes.find((node) => names.includes(node.name))?.id;
}

export const describeUnknownNode = (nodes: readonly string[] = [], name = ''): string =>
  `No node is called "${name}". There are ${formatList(nodes)}.`;
