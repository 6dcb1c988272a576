import type { CmapStatsReader } from '../../../../corosync/stats.ts';
import type { KnetLinkKeys } from '../link-keys.ts';
import type { KnetLinkCounterReading } from './estimator.ts';

const TIMED_CALLS = 3;

/** The values of one link that are read from Corosync's stats map to estimate its quality. */
export interface KnetLinkCounters
  extends Omit<
    KnetLinkCounterReading,
    'atSeconds' | 'averageLatencySeconds' | 'peerMembershipChanges' | 'localCallSeconds'
  > {
  /**
   * `tx_ping_retries`. knet counts each attempt to send a ping. While Corosync is stopped on one
   * node, the ICMP errors from there make it retry pings to the other nodes, which share the
   * socket.
   */
  readonly pingRetries: number;
}

/** A link whose counters are due, with those of its previous reading. */
export interface LinkToRead {
  readonly keys: KnetLinkKeys;
  readonly lastCounters?: KnetLinkCounters | undefined;
  /** If `latency_ave` is as in that reading, `latency_samples` cannot affect the estimate. */
  readonly hasLatencyChanged: boolean;
}

/**
 * Reads the counters of several links. A result is undefined if the link has been removed, or
 * if its counters kept changing during the reading. A link needs no calls of its own if every
 * ping since its previous reading has been answered.
 */
export async function readLinkCounters(
  stats: CmapStatsReader,
  links: readonly LinkToRead[],
): Promise<readonly (KnetLinkCounters | undefined)[]> {
  const batch: string[] = [];
  for (const { keys, hasLatencyChanged } of links) {
    batch.push(keys.mtu, keys.rx_pong_packets, keys.tx_ping_packets);
    if (hasLatencyChanged) batch.push(keys.latency_samples);
  }
  const values = await stats.getMany(batch);
  let next = 0;
  const results: (KnetLinkCounters | undefined)[] = [];
  for (const { keys, lastCounters: last, hasLatencyChanged } of links) {
    const mtuBytes = Number(values[next++]);
    const pongs = Number(values[next++]);
    const pings = Number(values[next++]);
    const samples = Number(hasLatencyChanged ? values[next++] : last?.latencySamples);
    results.push(
      last && wereAllAnsweredSince(last, pings, pongs)
        ? createCounters(pongs, pings, last.pingRetries, samples, mtuBytes)
        : ((await readWithRetries(stats, keys, mtuBytes)) ??
            (await readWithRetries(stats, keys, mtuBytes))),
    );
  }
  return results;
}

/** Reads all counters of one link. Resolves to undefined if a pong arrived meanwhile. */
async function readWithRetries(
  stats: CmapStatsReader,
  keys: KnetLinkKeys,
  mtuBytes: number,
): Promise<KnetLinkCounters | undefined> {
  const values = await stats.getMany([
    keys.rx_pong_packets,
    keys.tx_ping_packets,
    keys.tx_ping_retries,
    keys.rx_pong_packets,
    keys.latency_samples,
  ]);
  const [pongs, pings, retries, pongsAfter, samples] = values;
  // On a busy host, many pings can be sent between two calls, and they would look lost. The
  // counters belong together only if no pong has arrived in the meantime.
  if (pongsAfter !== pongs) return undefined;
  return createCounters(
    Number(pongs),
    Number(pings),
    Number(retries),
    Number(samples),
    mtuBytes,
  );
}

/** Returns undefined if a value is NaN, because its key was missing. */
function createCounters(
  pongsReceived: number,
  pingAttempts: number,
  pingRetries: number,
  latencySamples: number,
  mtuBytes: number,
): KnetLinkCounters | undefined {
  const pingsSent = pingAttempts - pingRetries;
  if (Number.isNaN(pongsReceived + pingsSent + latencySamples + mtuBytes))
    return undefined;
  return { pongsReceived, pingsSent, pingRetries, mtuBytes, latencySamples };
}

/**
 * Measures the mean time that the local Corosync takes to answer a call. A batch would hide
 * most of the time that a busy host needs to wake a process.
 */
export async function measureLocalCallSeconds(
  stats: CmapStatsReader,
  key: string,
): Promise<number> {
  const startedAt = performance.now();
  for (let i = 0; i < TIMED_CALLS; i += 1) await stats.get(key);
  return (performance.now() - startedAt) / 1000 / TIMED_CALLS;
}

/** Whether each attempt to send a ping since a reading got a pong, so that none was a retry. */
function wereAllAnsweredSince(
  previous: KnetLinkCounters,
  pingAttempts: number,
  pongsReceived: number,
): boolean {
  const newPongs = pongsReceived - previous.pongsReceived;
  const newAttempts = pingAttempts - previous.pingsSent - previous.pingRetries;
  return newPongs >= 0 && newAttempts === newPongs;
}
