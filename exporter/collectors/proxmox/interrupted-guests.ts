import type { NodeJoinLeaveStats } from '../../model/history-state.ts';
import { HOUR_SECONDS } from '../../util/time.ts';
import type { InterruptedGuestsByNodeId, ProxmoxState } from './state.ts';

/** The guests outside HA that a node was running when it last left the cluster. */
interface Departure {
  readonly guestIds: readonly string[];
  /** The node's failure count before it left. A higher count means that it has failed. */
  readonly earlierFailures: number;
}

/**
 * Remembers which guests outside HA were running on a node when it failed. After its reboot,
 * /etc/pve does not distinguish them from guests that are stopped on purpose.
 */
export class GuestsInterruptedByNodeFailureTracker {
  #previousStats: readonly NodeJoinLeaveStats[] = [];
  readonly #departures = new Map<number, Departure>();
  readonly #wasAlertSaved: boolean;

  /** `wasAlertSaved`: the exporter's previous process was reporting such guests. */
  constructor(wasAlertSaved = false) {
    this.#wasAlertSaved = wasAlertSaved;
  }

  /**
   * Notes the nodes that have left since the previous call, and returns the IDs of the guests
   * that a failure has interrupted within the last hour. `before` is the last state that was
   * read before `stats`.
   */
  update(
    stats: readonly NodeJoinLeaveStats[],
    before: ProxmoxState | undefined,
  ): InterruptedGuestsByNodeId {
    for (const { node, leaves } of stats) {
      const previous = this.#previousStats.find((each) => each.node.id === node.id);
      if (previous === undefined || previous.leaves === leaves) continue;
      const name = before?.nodes.find(({ id }) => id === node.id)?.name;
      const guestIds = (before?.unmanagedGuests ?? [])
        .filter((guest) => guest.node === name && guest.condition === 'running')
        .map(({ id }) => id);
      this.#departures.set(node.id, {
        guestIds,
        earlierFailures: previous.failures ?? 0,
      });
    }
    this.#previousStats = stats;
    const interrupted = new Map<number, readonly string[] | 'unknown'>();
    for (const { node, failures = 0, failureAgeSeconds = Infinity } of stats) {
      if (failureAgeSeconds >= HOUR_SECONDS) continue;
      const departure = this.#departures.get(node.id);
      if (departure === undefined) {
        if (this.#wasAlertSaved) interrupted.set(node.id, 'unknown');
      } else if (failures > departure.earlierFailures)
        interrupted.set(node.id, departure.guestIds);
    }
    return interrupted;
  }
}
