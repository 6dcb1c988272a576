import { isIP } from 'node:net';
import type { ClusterState } from '../../health/state.ts';
import type { ResourceManager } from '../../model/service.ts';

/** A node as the page shows it. */
export interface PageNode {
  readonly id: number;
  /** Its name without the domain that all nodes share. */
  readonly label: string;
  readonly self: boolean;
  /**
   * `bad`: without quorum, or without corosync. `unknown`: corosync on this node does
   * not say.
   */
  readonly state: 'good' | 'bad' | 'absent' | 'unknown';
  /** Services on it would not run again if it failed. */
  readonly vital: boolean;
  /** What runs on it, in a few words. */
  readonly note: string;
}

export function nodesOf(
  state: ClusterState,
  { services, nodes }: ResourceManager,
): PageNode[] {
  const all = state.configuration?.nodes ?? [];
  const [first = ''] = all.map(({ name }) => name);
  const domain = isIP(first) ? '' : first.replace(/^[^.]*/, '');
  const isShared = all.every(({ name }) => name.endsWith(domain));
  return all.map(({ id, name }) => {
    const host = nodes.find((node) => node.id === id);
    const own = services
      .filter((each) => !each.everywhere && each.nodes.includes(host?.name ?? ''))
      .flatMap(({ names }) => names);
    const work = own.join(', ').length > 20 ? `${own.length} services` : own.join(', ');
    const condition = conditionOf(id, state);
    return {
      id,
      label: isShared ? name.slice(0, name.length - domain.length) : name,
      self: id === state.localId,
      state: condition,
      vital: services.some(({ status: fate }) => fate.node && fate.node === host?.name),
      note: condition === 'absent' ? 'missing' : (host?.note ?? work),
    };
  });
}

function conditionOf(
  id: number,
  { up, localId, members, quorum, views }: ClusterState,
): PageNode['state'] {
  if (members === undefined) return id === localId && !up ? 'bad' : 'unknown';
  if (!members.includes(id)) return 'absent';
  return (views[id]?.quorate ?? quorum?.quorate ?? true) ? 'good' : 'bad';
}
