import type { ResourceManagerEvent } from '../../model/service.ts';
import { memoizeByObjectIdentity } from '../../util/memoize.ts';
import { formatList } from '../../util/text.ts';
import { isReplicaDisconnected } from './replicas.ts';
import type { DrbdState } from './state.ts';

// The text of a note is part of its event ID, which is stored and sent to peers. A new
// wording would show an event twice after an upgrade, or in a cluster of mixed versions.
const formatDisconnect = (node: string): string =>
  `DRBD lost the connection to ${node}`;
const formatRecovery = (node: string): string => `${node} has all data of DRBD again`;

/**
 * Lists one history event for each DRBD peer that is disconnected, naming all affected
 * resources. The time of the disconnect comes from the helper program drbd-status, so it
 * survives a restart of the exporter.
 */
export const listPeerDisconnectEvents = memoizeByObjectIdentity(
  ({ resources }: DrbdState): readonly ResourceManagerEvent[] => {
    const outages = new Map<string, { time: number; names: Set<string> }>();
    for (const { name, replicas } of resources) {
      for (const replica of replicas) {
        const { node, staleSinceMs: time } = replica;
        if (!time || !isReplicaDisconnected(replica)) continue;
        const outage = outages.get(node) ?? { time, names: new Set<string>() };
        outage.time = Math.min(outage.time, time);
        outage.names.add(name);
        outages.set(node, outage);
      }
    }
    return Array.from(outages, ([node, { time, names }]) => ({
      kind: 'note',
      time,
      node,
      text: formatDisconnect(node),
      importance: 2,
      detail: formatList([...names]),
    }));
  },
);

/**
 * Lists one history event for each node that had a stale or disconnected DRBD replica in
 * `previous`, and has none in `current`.
 */
export function listReplicaRecoveryEvents(
  previous: DrbdState,
  current: DrbdState,
): readonly ResourceManagerEvent[] {
  const stillDegraded = findDegradedNodes(current);
  // A node whose replicas were removed is no longer degraded, but has not recovered.
  const hasReplica = (node: string): boolean =>
    current.resources.some(({ replicas }) =>
      replicas.some((each) => each.node === node),
    );
  return [...findDegradedNodes(previous)]
    .filter((node) => !stillDegraded.has(node) && hasReplica(node))
    .map((node) => ({
      kind: 'note',
      time: Date.now(),
      node,
      text: formatRecovery(node),
      importance: 0,
      ends: formatDisconnect(node),
    }));
}

const findDegradedNodes = memoizeByObjectIdentity(
  ({ resources }: DrbdState): ReadonlySet<string> => {
    const nodes = new Set<string>();
    for (const { replicas } of resources)
      for (const replica of replicas)
        if (replica.isUpToDate === false || isReplicaDisconnected(replica))
          nodes.add(replica.node);
    return nodes;
  },
);
