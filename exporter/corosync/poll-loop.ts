import { setTimeout as sleep } from 'node:timers/promises';
import { withDeadline } from '../util/deadline.ts';
import type { CorosyncSession } from './session.ts';
import type { CorosyncSnapshotReader } from './snapshot-reader.ts';

/**
 * The longest time between two reads. It is just above the usual scrape interval of
 * 15 seconds, so that the loop adds no reads to those of Prometheus.
 */
const MAX_READ_INTERVAL_MS = 16_000;
/**
 * The timeout of poll(2) while all connections are open. Restarting that call wakes a thread,
 * and is needed only to add a connection. One that closes ends the call by itself.
 */
const LONG_POLL_TIMEOUT_MS = 120_000;
const RETRY_DELAY_MS = 1_000;

/** What the poll loop waits on, and what it calls. */
export interface PollLoopOptions {
  readonly session: CorosyncSession;
  readonly reader: Pick<CorosyncSnapshotReader, 'lastReadAt' | 'hasUnreadChanges'>;
  /** Reads the whole cluster state, which also reconnects to Corosync. */
  readonly read: () => Promise<unknown>;
  /** Receives each exception. The loop continues after a pause. */
  readonly onError: (error: unknown) => void;
  /** The pause after each event, so that an unstable cluster cannot keep the exporter busy. */
  readonly pauseMs: number;
}

/**
 * Handles Corosync's events between scrapes, as they happen. It also reads the cluster when
 * no scrape does, to notice outages and to reconnect. It never returns.
 */
export async function runPollLoop({
  session,
  reader,
  read,
  onError,
  pauseMs,
}: PollLoopOptions): Promise<never> {
  const getNextReadAt = (): number =>
    Math.min(reader.lastReadAt + MAX_READ_INTERVAL_MS, session.quorum.retryAt);
  let wakeAt = 0;
  // The wait needs a deadline of its own: while Corosync is frozen, hanging calls can
  // occupy every thread of the pool, so that poll(2) does not even start.
  const waitForEvents = withDeadline(Number.POSITIVE_INFINITY, () =>
    session.waitForEvents(
      session.areWatchedConnectionsOpen
        ? LONG_POLL_TIMEOUT_MS
        : wakeAt - performance.now(),
    ),
  );
  for (;;) {
    try {
      if (reader.hasUnreadChanges || performance.now() >= getNextReadAt()) await read();
      wakeAt = Math.max(getNextReadAt(), performance.now() + pauseMs);
      if ((await waitForEvents(wakeAt)) !== true) continue;
      session.drain();
      // The exporters' messages have a budget, and a pause would delay a change of quorum.
      if (!session.hasDrainedOnlyPeerEvents) await sleep(pauseMs);
    } catch (error) {
      onError(error);
      await sleep(RETRY_DELAY_MS);
    }
  }
}
