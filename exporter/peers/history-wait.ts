/** On a troubled network, the history can take much longer. No alert waits for that. */
const MAX_WAIT_MS = 120_000;

/**
 * Tracks whether the history of an exporter that has joined is still outstanding. Until it
 * arrives, a clean shutdown that only that exporter has seen looks like a failure.
 */
export class PeerHistoryWait {
  readonly #startedAt = performance.now();
  #hasReceivedHistory = false;
  /** When each exporter joined, on the monotonic clock, by node ID. */
  readonly #joinedAt = new Map<number, number>();

  noteJoin(nodeIds: readonly number[]): void {
    for (const nodeId of nodeIds) this.#joinedAt.set(nodeId, performance.now());
  }

  noteHistory(nodeId: number): void {
    this.#hasReceivedHistory = true;
    this.#joinedAt.delete(nodeId);
  }

  /** Returns the value of `peerHistoryWaitSeconds`, for the peers that have sent a report. */
  getSeconds(peerIds: readonly number[]): number | undefined {
    const now = performance.now();
    if (peerIds.length === 0) return undefined;
    if (!this.#hasReceivedHistory && now - this.#startedAt < MAX_WAIT_MS)
      return Number.POSITIVE_INFINITY;
    const waitsMs = peerIds
      .map((id) => now - (this.#joinedAt.get(id) ?? Number.NEGATIVE_INFINITY))
      .filter((waitMs) => waitMs < MAX_WAIT_MS);
    return waitsMs.length > 0 ? Math.max(...waitsMs) / 1000 : undefined;
  }
}
