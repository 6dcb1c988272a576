import { TOTEM_ERROR_LOOKBACK_MS } from '../model/totem.ts';

/** A longer synchronization blocks the clients noticeably. A clean stop or start takes less. */
const MAX_SHORT_SYNC_MS = 5_000;
/** The pause that makes up for a second of synchronization. Clean restarts leave far longer ones. */
const PAUSE_PER_SYNC = 3;
/** Synchronizations with shorter pauses form a series. Totem can gather for the whole pause. */
const MAX_PAUSE_MS = 5_000;
/** The longest series of one restart: the node's departure, a pause, and its return. */
const MAX_SHORT_SERIES_MS = 2 * MAX_SHORT_SYNC_MS + MAX_PAUSE_MS;

/**
 * Notices membership changes that block the clients without a timeout of Totem. They take long to
 * synchronize, alone or as a series, or follow a crash. Times are on the monotonic clock.
 */
export class BlockingChangeTracker {
  #startedAt: number | undefined;
  #endedAt = Number.NEGATIVE_INFINITY;
  #seriesStartedAt = 0;
  /** The length of the last synchronization, plus what the pauses have left of the earlier ones. */
  #blockedMs = 0;
  #recentUntil = Number.NEGATIVE_INFINITY;

  /** Whether such a change has happened within `TOTEM_ERROR_LOOKBACK_MS`. */
  get hasRecentBlockingChange(): boolean {
    return performance.now() < this.#recentUntil;
  }

  /** Notes that a node has left and joined in one change, usually after a crash. */
  recordQuickReturn(): void {
    this.#recentUntil = performance.now() + TOTEM_ERROR_LOOKBACK_MS;
  }

  /** Notes that a synchronization is running. A further ring can begin before it ends. */
  beginSync(): void {
    this.#startedAt ??= performance.now();
  }

  /** Ends the running synchronization, if there is one. */
  endSync(): void {
    if (this.#startedAt === undefined) return;
    const now = performance.now();
    const pauseMs = this.#startedAt - this.#endedAt;
    if (pauseMs > MAX_PAUSE_MS) this.#seriesStartedAt = this.#startedAt;
    const earlierMs = Math.max(0, this.#blockedMs - pauseMs / PAUSE_PER_SYNC);
    const blockedMs = earlierMs + now - this.#startedAt;
    const isLong =
      blockedMs > MAX_SHORT_SYNC_MS ||
      now - this.#seriesStartedAt > MAX_SHORT_SERIES_MS;
    if (isLong) this.#recentUntil = now + TOTEM_ERROR_LOOKBACK_MS;
    // Without a limit, hours of trouble would count for hours afterwards.
    this.#blockedMs = Math.min(blockedMs, MAX_SHORT_SYNC_MS);
    this.#startedAt = undefined;
    this.#endedAt = now;
  }

  /** Forgets the running synchronization, because Corosync has exited at an unknown point of it. */
  cancelSync(): void {
    this.#startedAt = undefined;
  }
}
