import { type Problems, problem, warning } from '../../model/transitional.ts';
import { getLocalNodeName } from './config.ts';
import { type CpgGroupsState, findNodesInGroup } from './cpg-groups.ts';

/** A daemon that runs on Corosync, such as Pacemaker. */
export interface Daemon {
  readonly name: string;
  /** Its process group, which is there even if nobody tells the exporter about it. */
  readonly group: string;
  /** How systemd calls it, and what tells the exporter about it. */
  readonly service: string;
  readonly helper: string;
}

/**
 * What is known about a daemon: all that it says, or why that is not known.
 *
 * - `absent`: it does not run in this cluster.
 * - `unwatched`: it runs, and nobody tells the exporter about it.
 * - `silent`: it should answer on this node, and does not.
 * - `outdated`: Corosync does not answer everything, or is changing its members. The
 *   daemon might not have noticed that yet.
 */
export type Reading<State> = 'absent' | 'unwatched' | 'silent' | 'outdated' | State;

/** What the daemon said, if that is known. */
export const getReadingValue = <State extends object>(
  known: Reading<State>,
): State | undefined => (typeof known === 'string' ? undefined : known);

/** Whether it answers on this node; undefined if that is not known. */
export function isResponding(known: Reading<object>): boolean | undefined {
  if (known === 'silent') return false;
  return getReadingValue(known) && true;
}

/** Nobody on this node told the exporter about the daemon. Does it run at all? */
export const classifyUnreported = (
  { group }: Daemon,
  cluster: CpgGroupsState,
): 'unwatched' | 'absent' =>
  findNodesInGroup(cluster, group).length > 0 ? 'unwatched' : 'absent';

/** What is wrong if it is not known what the daemon does. */
export function* silence(
  { name, group, service, helper }: Daemon,
  known: Reading<never>,
  cluster: CpgGroupsState,
): Problems {
  if (known === 'silent') {
    yield warning(`${name} on ${getLocalNodeName(cluster)}`, 'does not answer', {
      why: `${service} is stopped, starting or frozen`,
      command: `systemctl status ${service}`,
      needed: 'all',
    });
  }
  if (known === 'unwatched') {
    const nodes = findNodesInGroup(cluster, group);
    const isHere = nodes.some(({ id }) => id === cluster.localId);
    yield problem(isHere ? 'unknown' : 'info', name, 'is not watched', {
      why: 'nobody tells the exporter which services it runs',
      command: `systemctl enable --now ${helper}   # in a container, mount /run/corosync-exporter`,
      // Elsewhere, the exporter on such a node knows more.
      needed: isHere ? nodes.map((node) => node.name) : [],
    });
  }
}
