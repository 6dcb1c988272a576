import { TOTEM_ERROR_LOOKBACK_MS } from '../model/totem.ts';

/** A longer synchronization blocks the clients noticeably. A clean stop or start takes less. */
const MAX_SHORT_SYNC_MS = 5_000;

/**
 * Notices membership changes that take long to synchronize. Changes in quick succession count as
 * one, less the pauses between them. Times are on the monotonic clock.
 */
export class LongSyncTracker {
  #startedAt: number | undefined;
  #endedAt = 0;
  /** The length of the last synchronization, with what remained of the earlier ones. */
  #blockedMs = 0;
  #recentUntil = Number.NEGATIVE_INFINITY;

  /** Whether a long synchronization has ended within `TOTEM_ERROR_LOOKBACK_MS`. */
  get hasRecentLongSync(): boolean {
    return performance.now() < this.#recentUntil;
  }

  /** Notes that a synchronization is running. A further ring can begin before it ends. */
  begin(): void {
    this.#startedAt ??= performance.now();
  }

  /** Ends the running synchronization, if there is one. */
  end(): void {
    if (this.#startedAt === undefined) return;
    const now = performance.now();
    const pauseMs = this.#startedAt - this.#endedAt;
    const lengthMs = Math.max(0, this.#blockedMs - pauseMs) + now - this.#startedAt;
    if (lengthMs > MAX_SHORT_SYNC_MS) this.#recentUntil = now + TOTEM_ERROR_LOOKBACK_MS;
    // Without a limit, hours of trouble would count for hours afterwards.
    this.#blockedMs = Math.min(lengthMs, MAX_SHORT_SYNC_MS);
    this.#startedAt = undefined;
    this.#endedAt = now;
  }

  /** Forgets the running synchronization, because Corosync has exited at an unknown point of it. */
  cancel(): void {
    this.#startedAt = undefined;
  }
}
