import type { KnetLinkStatus } from '../links.ts';
import type { MembershipTracker } from '../membership.ts';
import { NETWORK_FAULT_LOOKBACK_SECONDS } from './recurrence.ts';

/** The counters that show whether, and why, the local node lost contact with its peers. */
interface ContactCounters {
  readonly atSeconds: number;
  readonly leavesByNodeId: ReadonlyMap<number, number>;
  readonly linkDowns: number;
  readonly schedulingDelays: number;
}

/**
 * Counts how often the network has cut the local node off: its links went down and it lost
 * at least half of the cluster, although its Corosync kept running and was scheduled in time.
 * Only the node itself can tell that from a pause or a restart.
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
    const peerIds = [...new Set(links.map(({ node }) => node.id))];
    const isHalfOfCluster = (ids: readonly number[]): boolean =>
      2 * ids.length > peerIds.length;
    const now: ContactCounters = {
      atSeconds: performance.now() / 1000,
      leavesByNodeId: new Map(
        peerIds.map((id) => [id, countsByNode.get(id)?.leaves ?? 0]),
      ),
      linkDowns: links.reduce((sum, { downCount }) => sum + downCount, 0),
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
      const lostIds = peerIds.filter(
        (id) => now.leavesByNodeId.get(id) !== before?.leavesByNodeId.get(id),
      );
      if (
        before &&
        isHalfOfCluster(lostIds) &&
        now.linkDowns > before.linkDowns &&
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
