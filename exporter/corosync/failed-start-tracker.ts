import type { LocalCorosyncSnapshot } from './state.ts';

/**
 * Remembers a Corosync that kept refusing clients and then exited, as when systemd ends its start.
 * It has formed no ring, so the node's files show no trace of it.
 */
export class FailedStartTracker {
  /** When Corosync was last found to refuse clients, unless it has responded since. */
  #refusedAt: number | undefined;
  /** The same time, once that Corosync has exited. Until then, its start may only be slow. */
  #failedAt: number | undefined;

  /** Takes the next snapshot, and returns it with such a start as `offlineNode.ranUnobservedAt`. */
  update(snapshot: LocalCorosyncSnapshot): LocalCorosyncSnapshot {
    const { up, outage, time, offlineNode } = snapshot;
    if (up) {
      this.#refusedAt = undefined;
      this.#failedAt = undefined;
    } else if (outage === 'notReady') this.#refusedAt = time;
    else if (outage === 'stopped') this.#failedAt = this.#refusedAt;
    if (!offlineNode || this.#failedAt === undefined) return snapshot;
    const ranUnobservedAt = Math.max(this.#failedAt, offlineNode.ranUnobservedAt ?? 0);
    return { ...snapshot, offlineNode: { ...offlineNode, ranUnobservedAt } };
  }
}
