import type { CmapStatsReader } from '../../../corosync/stats.ts';
import type { KnetLinkCounterReading } from './estimator.ts';

/** The values of one link that are read from Corosync's stats map to estimate its quality. */
export interface KnetLinkCounters
  extends Omit<
    KnetLinkCounterReading,
    'atSeconds' | 'averageLatencySeconds' | 'peerMembershipChanges'
  > {
  /**
   * `tx_ping_retries`. knet counts each attempt to send a ping. While Corosync is stopped on one
   * node, the ICMP errors from there make it retry pings to the other nodes, which share the
   * socket.
   */
  readonly pingRetries: number;
}

/**
 * Reads the counters of the link whose keys start with `prefix`. Resolves to undefined if the
 * link has been removed, or if a pong arrived during the reading. The `previous` reading saves
 * two calls to Corosync if every ping since then has been answered.
 */
export async function readLinkCounters(
  stats: CmapStatsReader,
  prefix: string,
  previous: KnetLinkCounters | undefined,
): Promise<KnetLinkCounters | undefined> {
  const mtuBytes = Number(await stats.getTracked(`${prefix}.mtu`));
  const startedAt = performance.now();
  let calls = 0;
  const read = async (key: string): Promise<number> => {
    calls += 1;
    return Number(await stats.get(`${prefix}.${key}`));
  };
  const pongsReceived = await read('rx_pong_packets');
  const pingAttempts = await read('tx_ping_packets');
  let pingRetries: number;
  if (previous && wereAllAnsweredSince(previous, pingAttempts, pongsReceived)) {
    pingRetries = previous.pingRetries;
  } else {
    pingRetries = await read('tx_ping_retries');
    // On a busy host, many pings can be sent between two calls, and they would look lost. The
    // counters belong together only if no pong has arrived in the meantime.
    if ((await read('rx_pong_packets')) !== pongsReceived) return undefined;
  }
  const counters = {
    pongsReceived,
    pingsSent: pingAttempts - pingRetries,
    pingRetries,
    mtuBytes,
    latencySamples: await read('latency_samples'),
    localCallSeconds: (performance.now() - startedAt) / 1000 / calls,
  };
  return Object.values(counters).some(Number.isNaN) ? undefined : counters;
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
