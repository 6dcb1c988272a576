import type { MembershipTracker } from '../../../../corosync/membership.ts';
import type { KnetLinkStatus } from '../../../../model/link.ts';
import { NETWORK_FAULT_LOOKBACK_SECONDS } from './recurrence.ts';

/** The counters that show whether, and why, the local node lost contact with its peers. */
interface ContactCounters {
  readonly atSeconds: number;
  readonly leavesByNodeId: ReadonlyMap<number, number>;
  readonly linkDownsByNodeId: ReadonlyMap<number, number>;
  readonly schedulingDelays: number;
}

/**
 * Counts how often the network has cut the local node off: its links to at least half of the
 * cluster went down and those nodes left, although its Corosync kept running and was
 * scheduled in time. Only the node itself can tell that from a pause or a restart.
 * The count also rises if half of the cluster reboots, so it needs the history as a witness.
 */
export class NetworkIsolationCounter {
  /** The counters at the last read in which the node could reach most of its peers. */
  #inContact: ContactCounters | undefined;
  #isolatedAtSeconds: readonly number[] = [];

  /** Forgets all isolations. Call it when Corosync may have restarted. */
  reset(): void {
    this.#inContact = undefined;
    this.#isolatedAtSeconds = [];
  }

  /** Takes the results of one read, and returns the isolations within the last hour. */
  update(
    links: readonly KnetLinkStatus[],
    { members = [], countsByNode }: Pick<MembershipTracker, 'members' | 'countsByNode'>,
    schedulingDelays: number,
  ): number {
    const linkDownsByNodeId = new Map<number, number>();
    for (const { node, downCount } of links)
      linkDownsByNodeId.set(node.id, (linkDownsByNodeId.get(node.id) ?? 0) + downCount);
    const peerIds = [...linkDownsByNodeId.keys()];
    const isHalfOfCluster = (ids: readonly number[]): boolean =>
      2 * ids.length > peerIds.length;
    const now: ContactCounters = {
      atSeconds: performance.now() / 1000,
      leavesByNodeId: new Map(
        peerIds.map((id) => [id, countsByNode.get(id)?.leaves ?? 0]),
      ),
      linkDownsByNodeId,
      schedulingDelays,
    };
    const unreachableIds = peerIds.filter(
      (id) =>
        !members.includes(id) ||
        !links.some(({ node, connected }) => node.id === id && connected),
    );
    const before = this.#inContact;
    if (!isHalfOfCluster(unreachableIds)) {
      this.#inContact = now;
      // When one node loses packets, Corosync can exclude another one, whose links to the
      // rest of the cluster stay up.
      const lostIds = peerIds.filter(
        (id) =>
          now.leavesByNodeId.get(id) !== before?.leavesByNodeId.get(id) &&
          linkDownsByNodeId.get(id) !== before?.linkDownsByNodeId.get(id),
      );
      if (
        before &&
        isHalfOfCluster(lostIds) &&
        now.schedulingDelays === before.schedulingDelays
      )
        this.#isolatedAtSeconds = [...this.#isolatedAtSeconds, now.atSeconds];
    }
    this.#isolatedAtSeconds = this.#isolatedAtSeconds.filter(
      (at) => now.atSeconds - at < NETWORK_FAULT_LOOKBACK_SECONDS,
    );
    return this.#isolatedAtSeconds.length;
  }
}
