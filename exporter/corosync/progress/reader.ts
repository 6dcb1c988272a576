import { setTimeout as sleep } from 'node:timers/promises';
import type { CmapEvent } from '../../../src/index.ts';
import type { NamedStepExceptionGuard } from '../../util/exception-guard.ts';
import { getFailureDetectionSeconds } from '../config.ts';
import type { CorosyncSession } from '../session.ts';
import type { CorosyncSnapshotReaderOptions } from '../snapshot-reader-options.ts';
import type { LocalCorosyncSnapshot } from '../state.ts';
import type { TrackedCorosyncState } from '../tracked-state.ts';
import { TOKEN_AGE_KEY } from './announcements.ts';
import { BlockedTimeMeter } from './blocked-time.ts';
import { TokenWaitTracker } from './token-wait.ts';
import { TotemStateTracker, type TotemTimeouts } from './totem-state.ts';

/** How often the flag of a running synchronization is read from shared memory. */
const SYNC_SAMPLE_INTERVAL_MS = 100;
/** After a longer time between two samples, the exporter itself was not running. */
const MAX_SYNC_SAMPLE_MS = 2_000;
/** If the token rests for a larger share of its timeout, an idle ring looks blocked. */
const MAX_TOKEN_HOLD_SHARE = 0.4;

/** The part of a snapshot that says whether Corosync makes progress. */
export type ProgressSnapshot = Pick<
  LocalCorosyncSnapshot,
  | 'isGathering'
  | 'isTokenOverdue'
  | 'blockedSeconds'
  | 'recentBlockedTime'
  | 'isBlockedTimeComplete'
>;

/**
 * Learns from Corosync's announcements whether it blocks its clients, and for how long it has.
 * See docs/development/design/blocked-time.md.
 */
export class TotemProgressReader {
  readonly #session: CorosyncSession;
  readonly #tracked: TrackedCorosyncState;
  readonly #guard: NamedStepExceptionGuard;
  readonly #doConfigsDiffer: () => boolean;
  readonly #meter: BlockedTimeMeter;
  readonly #tokenWait = new TokenWaitTracker();
  /** Undefined until Corosync has reported the token's age on the current connection. */
  #totem: TotemStateTracker | undefined;
  #isTimingSync = false;
  #isBlockedTimeComplete = false;

  constructor(
    { session, guard, doConfigsDiffer }: CorosyncSnapshotReaderOptions,
    tracked: TrackedCorosyncState,
  ) {
    this.#doConfigsDiffer = doConfigsDiffer;
    this.#guard = guard;
    this.#session = session;
    this.#tracked = tracked;
    this.#meter = new BlockedTimeMeter(
      () => tracked.membership.quorum.quorate !== false && !tracked.liveness.outage,
    );
    session.subscribe({
      onProgressConnected: (tokenAgeMs) => {
        this.#totem =
          tokenAgeMs === undefined ? undefined : new TotemStateTracker(tokenAgeMs);
      },
      onProgress: (event) => this.#handleAnnouncement(event),
      onQuorumEvent: () => this.noticeSync(),
      onPeerGroupEvent: () => this.noticeSync(),
    });
  }

  /** Begins to time a synchronization, if one is running. */
  noticeSync(): void {
    if (this.#isTimingSync || !this.#isSyncing) return;
    this.#isTimingSync = true;
    void this.#timeSync().finally(() => {
      this.#isTimingSync = false;
    });
  }

  /** Returns the values for a read. The queued announcements must have been drained. */
  getSnapshot({
    up,
    syncing,
  }: Pick<LocalCorosyncSnapshot, 'up' | 'syncing'>): ProgressSnapshot {
    const isStable = up && !syncing;
    const canCountTicks = this.#canCountTicks;
    // The connection to a restarted Corosync has to wait until no change is in progress.
    if (isStable || canCountTicks)
      this.#isBlockedTimeComplete = canCountTicks && this.#isSyncAnnounced;
    const totem = isStable && this.#receivesAnnouncements ? this.#totem : undefined;
    const timeouts = this.#timeouts;
    return {
      blockedSeconds: up && canCountTicks ? this.#meter.totalSeconds : undefined,
      recentBlockedTime: this.#meter.recent,
      isBlockedTimeComplete: this.#isBlockedTimeComplete,
      isGathering: timeouts && totem?.isGathering(timeouts),
      isTokenOverdue: totem && this.#updateTokenWait(),
    };
  }

  #handleAnnouncement(event: CmapEvent): void {
    const [totem, timeouts] = [this.#totem, this.#timeouts];
    if (event.key !== TOKEN_AGE_KEY) return totem?.handleStateChange(event);
    totem?.handleTick(event);
    this.#updateTokenWait();
    if (totem && timeouts && this.#canCountTicks)
      this.#meter.addTick(totem.getBlockedMs(timeouts));
  }

  /** Returns whether the token is overdue at its last known age. */
  #updateTokenWait(): boolean | undefined {
    const timeouts = this.#timeouts;
    if (!this.#totem || !timeouts) return undefined;
    return this.#tokenWait.update(this.#totem.tokenAgeMs, timeouts.changeMs);
  }

  /** The events would time a synchronization only to a second, because the poll loop pauses. */
  async #timeSync(): Promise<void> {
    while (this.#isSyncing) {
      const sampledAt = performance.now();
      await sleep(SYNC_SAMPLE_INTERVAL_MS);
      this.#guard.run('progress', () => this.#session.progress.drain());
      this.#meter.addSync(Math.min(performance.now() - sampledAt, MAX_SYNC_SAMPLE_MS));
    }
  }

  /** A frozen Corosync leaves its flag set. */
  get #isSyncing(): boolean {
    return (
      this.#session.isHoldingRequests &&
      !this.#tracked.liveness.outage &&
      this.#canCountTicks
    );
  }

  /** Before 3.1.0, Corosync notifies only its CPG clients while a synchronization is running. */
  get #isSyncAnnounced(): boolean {
    return this.#tracked.membership.hasNodelistEvents || this.#session.joinsGroups;
  }

  get #receivesAnnouncements(): boolean {
    const { connected, hasDispatchFailed } = this.#session.progress;
    return connected && !hasDispatchFailed;
  }

  get #canCountTicks(): boolean {
    const { tokenTimeoutSeconds, tokenHoldSeconds = 0 } =
      this.#tracked.config.value ?? {};
    return (
      this.#receivesAnnouncements &&
      this.#totem !== undefined &&
      tokenTimeoutSeconds !== undefined &&
      tokenHoldSeconds <= MAX_TOKEN_HOLD_SHARE * tokenTimeoutSeconds
    );
  }

  get #timeouts(): TotemTimeouts | undefined {
    const configuration = this.#tracked.config.value;
    const tokenSeconds = configuration?.tokenTimeoutSeconds;
    const changeSeconds = getFailureDetectionSeconds({ configuration });
    if (tokenSeconds === undefined || changeSeconds === undefined) return undefined;
    // On an idle ring, the token rests for about a fifth of the timeout of the node that holds it.
    const maxRestSeconds = this.#doConfigsDiffer() ? tokenSeconds : tokenSeconds / 2;
    return { maxRestMs: 1000 * maxRestSeconds, changeMs: 1000 * changeSeconds };
  }
}
