import type {
  MeasuredLinkQuality,
  PingCounts,
} from '../../../../model/link-quality.ts';
import { MINUTE_SECONDS } from '../../../../util/time.ts';
import { PROXMOX_MAX_ROUND_TRIP_SECONDS } from './limits.ts';
import { isFaultStillRecurring, NETWORK_FAULT_LOOKBACK_SECONDS } from './recurrence.ts';

/** One reading of knet's statistics for the link from the local node to one peer. */
export interface KnetLinkCounterReading {
  /** When it was taken, in seconds on the monotonic clock. */
  readonly atSeconds: number;
  /** `tx_ping_packets`, less `tx_ping_retries` */
  readonly pingsSent: number;
  /** `rx_pong_packets` */
  readonly pongsReceived: number;
  /** `latency_ave`: a moving average of the round trips. */
  readonly averageLatencySeconds: number;
  /** `latency_samples`: the divisor of that average, which stops rising at 2,048. */
  readonly latencySamples: number;
  /** `mtu`: the largest payload that knet has found to fit. */
  readonly mtuBytes: number;
  /** The mean time that the local Corosync took to answer a call. See `isSlow()`. */
  readonly localCallSeconds: number;
  /** How often the peer has joined or left the local partition. */
  readonly peerMembershipChanges: number;
}

/** The pings between two readings. */
interface PingInterval extends PingCounts {
  readonly endedAtSeconds: number;
}

/** How many consecutive readings must agree on a high latency or a small MTU. */
const CONFIRMING_READINGS = 3;
/** A replugged cable loses pings once, and a restarting switch often twice. */
const MIN_LOSS_EPISODES = 3;
/** The period of the loss ratio. */
export const LOSS_RATIO_LOOKBACK_SECONDS: number = 10 * MINUTE_SECONDS;
const RECENT_LOSS_SECONDS = 45;
const PRUNE_EVERY_READINGS = 8;
/** Until its path MTU discovery has finished, knet assumes IPv4's minimum, less headers. */
const UNDISCOVERED_MTU_BYTES = 576;
/** knet truncates its average to whole microseconds after each pong. */
const LATENCY_TRUNCATION_SECONDS = 1e-6;

/**
 * Estimates the recent latency, packet loss and MTU of one link from successive readings of
 * knet's counters. docs/development/design/link-quality.md explains the method.
 */
export class LinkQualityEstimator {
  #previous: KnetLinkCounterReading | undefined;
  /** Oldest first. Beyond the period of the loss ratio, only those with losses are kept. */
  #intervals: PingInterval[] = [];
  #interruptedAtSeconds = Number.NEGATIVE_INFINITY;
  #latenciesSeconds: readonly number[] = [];
  #mtusBytes: readonly number[] = [];

  /**
   * Adds a reading. Call it only while the link is up and the peer is a member. An outage
   * then falls into one interval, and is counted once, when its cause is known.
   */
  addReading(reading: KnetLinkCounterReading): void {
    const previous = this.#previous;
    this.#previous = reading;
    if (previous && isUninterrupted(previous, reading)) {
      this.#recordPings(previous, reading);
      const latency = estimateRecentLatencySeconds(previous, reading);
      if (latency !== undefined)
        this.#latenciesSeconds = isExplainedByBusyHost(latency, reading)
          ? []
          : appendRecent(this.#latenciesSeconds, latency);
    } else if (previous) {
      // A node stops answering pings some time before its links go down and it leaves.
      this.#intervals = this.#intervals.filter(
        ({ endedAtSeconds }) => endedAtSeconds < previous.atSeconds,
      );
      this.#interruptedAtSeconds = reading.atSeconds;
      this.#latenciesSeconds = [];
      this.#mtusBytes = [];
    }
    if (reading.mtuBytes > UNDISCOVERED_MTU_BYTES)
      this.#mtusBytes = appendRecent(this.#mtusBytes, reading.mtuBytes);
  }

  /** Whether a reading shows a long round trip. Only then does `localCallSeconds` matter. */
  isSlow(reading: KnetLinkCounterReading): boolean {
    const latency =
      this.#previous && estimateRecentLatencySeconds(this.#previous, reading);
    return latency !== undefined && latency > PROXMOX_MAX_ROUND_TRIP_SECONDS;
  }

  /** Returns the estimates. Latency and MTU are omitted while the link is down. */
  getQuality(nowSeconds: number, isConnected: boolean): MeasuredLinkQuality {
    const lossAgesSeconds = this.#intervals
      .filter(({ lost }) => lost > 0)
      .map(({ endedAtSeconds }) => nowSeconds - endedAtSeconds)
      .filter((age) => age < NETWORK_FAULT_LOOKBACK_SECONDS);
    const latencies = isConnected ? this.#latenciesSeconds : [];
    const mtus = isConnected ? this.#mtusBytes : [];
    const all = this.#countPingsSince(nowSeconds - LOSS_RATIO_LOOKBACK_SECONDS);
    const recent = this.#countPingsSince(
      Math.max(nowSeconds - RECENT_LOSS_SECONDS, this.#interruptedAtSeconds),
    );
    return {
      recentLatencySeconds: latencies.at(-1),
      // A busy host delays some pings, whereas a slow network delays all of them.
      sustainedLatencySeconds:
        latencies.length === CONFIRMING_READINGS ? Math.min(...latencies) : undefined,
      lossRatio: all.sent > 0 ? all.lost / all.sent : undefined,
      lossEpisodes: lossAgesSeconds.length,
      recentPings: isConnected && this.#previous ? recent : undefined,
      isLossRecurring: isFaultStillRecurring(lossAgesSeconds, MIN_LOSS_EPISODES),
      // A lost probe of the path MTU discovery lowers the value for a while.
      mtuBytes: mtus.length > 0 ? Math.max(...mtus) : undefined,
    };
  }

  #recordPings(
    previous: KnetLinkCounterReading,
    reading: KnetLinkCounterReading,
  ): void {
    const sent = reading.pingsSent - previous.pingsSent;
    const lost = sent - (reading.pongsReceived - previous.pongsReceived);
    if (this.#intervals.length % PRUNE_EVERY_READINGS === 0)
      this.#intervals = this.#intervals.filter(
        (each) =>
          reading.atSeconds - each.endedAtSeconds <
          (each.lost > 0
            ? NETWORK_FAULT_LOOKBACK_SECONDS
            : LOSS_RATIO_LOOKBACK_SECONDS),
      );
    if (lost < 0) this.#intervals = cancelNewestLosses(this.#intervals, -lost);
    this.#intervals.push({
      endedAtSeconds: reading.atSeconds,
      sent,
      lost: Math.max(0, lost),
    });
  }

  #countPingsSince(sinceSeconds: number): PingCounts {
    const counts = { sent: 0, lost: 0 };
    for (let i = this.#intervals.length - 1; i >= 0; i -= 1) {
      const { endedAtSeconds, sent, lost } = this.#intervals[i] as PingInterval;
      if (endedAtSeconds <= sinceSeconds) break;
      counts.sent += sent;
      counts.lost += lost;
    }
    return counts;
  }
}

const appendRecent = (values: readonly number[], value: number): readonly number[] =>
  [...values, value].slice(-CONFIRMING_READINGS);

/**
 * Takes back losses for which the replies have arrived late. Those can be several intervals
 * old, because another ping can be in flight at each reading in between.
 */
function cancelNewestLosses(
  intervals: readonly PingInterval[],
  latePongs: number,
): PingInterval[] {
  let remaining = latePongs;
  return [...intervals]
    .reverse()
    .map((interval) => {
      const cancelled = Math.min(interval.lost, remaining);
      remaining -= cancelled;
      return cancelled === 0
        ? interval
        : { ...interval, lost: interval.lost - cancelled };
    })
    .reverse();
}

/**
 * Whether a long round trip can be due to a lack of CPU time on this node: even a local call
 * to Corosync takes longer than the ping.
 */
const isExplainedByBusyHost = (
  latencySeconds: number,
  { localCallSeconds }: KnetLinkCounterReading,
): boolean =>
  latencySeconds > PROXMOX_MAX_ROUND_TRIP_SECONDS && localCallSeconds > latencySeconds;

/** Whether the peer stayed a member between two readings, and the counters were not reset. */
const isUninterrupted = (
  previous: KnetLinkCounterReading,
  reading: KnetLinkCounterReading,
): boolean =>
  reading.peerMembershipChanges === previous.peerMembershipChanges &&
  reading.pingsSent >= previous.pingsSent &&
  reading.pongsReceived >= previous.pongsReceived;

/**
 * Calculates the mean round trip between two readings. Each pong moves knet's average by its
 * difference from the average, divided by the number of samples.
 */
function estimateRecentLatencySeconds(
  previous: KnetLinkCounterReading,
  { pongsReceived, averageLatencySeconds, latencySamples }: KnetLinkCounterReading,
): number | undefined {
  const pongs = pongsReceived - previous.pongsReceived;
  if (pongs === 0) return undefined;
  const change = averageLatencySeconds - previous.averageLatencySeconds;
  const lowest = previous.averageLatencySeconds + (change * latencySamples) / pongs;
  // With 2,048 samples, truncation makes that up to 2 ms too low, and negative on a fast
  // link. Below this resolution, the average is the better estimate.
  const resolution = latencySamples * LATENCY_TRUNCATION_SECONDS;
  const estimate =
    lowest > resolution
      ? lowest
      : Math.max(0, lowest, Math.min(averageLatencySeconds, lowest + resolution));
  return Math.round(estimate * 1e6) / 1e6;
}
