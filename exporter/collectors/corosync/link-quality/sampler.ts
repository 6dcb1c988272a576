import type { KnetLinkStatus } from '../links.ts';
import type { MembershipTracker } from '../membership.ts';
import type { CmapStatsReader } from '../stats.ts';
import { type KnetLinkCounterReading, LinkQualityEstimator } from './estimator.ts';

/**
 * The shortest time between two readings of a link's counters. It limits the cost, however
 * often the exporter is scraped, and gives each estimate several pings.
 */
const MIN_READING_INTERVAL_SECONDS = 10;

type Membership = Pick<MembershipTracker, 'members' | 'countsByNode'>;

type PolledCounters = Omit<
  KnetLinkCounterReading,
  'atSeconds' | 'averageLatencySeconds' | 'peerMembershipChanges'
>;

interface SampledLink {
  readonly estimator: LinkQualityEstimator;
  readAtSeconds: number;
}

/** Polls knet's counters of the local links, and adds the measured quality to each link. */
export class LinkQualitySampler {
  /** By the prefix of the link's keys in the stats map. */
  #links = new Map<string, SampledLink>();

  /** Forgets all measurements. Call it when Corosync may have restarted. */
  reset(): void {
    this.#links.clear();
  }

  /** Reads the counters that are due, and returns the links with their `quality`. */
  async measure(
    stats: CmapStatsReader,
    links: readonly KnetLinkStatus[],
    membership: Membership,
  ): Promise<readonly KnetLinkStatus[]> {
    const nowSeconds = performance.now() / 1000;
    const configured = new Map<string, SampledLink>();
    const measured: KnetLinkStatus[] = [];
    for (const link of links) {
      const prefix = `stats.knet.node${link.node.id}.link${link.number}`;
      const sampled = this.#links.get(prefix) ?? {
        estimator: new LinkQualityEstimator(),
        readAtSeconds: Number.NEGATIVE_INFINITY,
      };
      configured.set(prefix, sampled);
      const isUp =
        link.connected && membership.members?.includes(link.node.id) !== false;
      if (isUp && nowSeconds - sampled.readAtSeconds >= MIN_READING_INTERVAL_SECONDS) {
        const counters =
          (await readCounters(stats, prefix)) ?? (await readCounters(stats, prefix));
        const { joins = 0, leaves = 0 } =
          membership.countsByNode.get(link.node.id) ?? {};
        sampled.readAtSeconds = nowSeconds;
        if (counters && link.latencySeconds !== undefined)
          sampled.estimator.addReading({
            ...counters,
            atSeconds: nowSeconds,
            averageLatencySeconds: link.latencySeconds,
            peerMembershipChanges: joins + leaves,
          });
      }
      measured.push({
        ...link,
        quality: sampled.estimator.getQuality(nowSeconds, isUp),
      });
    }
    this.#links = configured;
    return measured;
  }
}

/**
 * Reads the polled keys of one link. Resolves to undefined if the link has been removed, or
 * if a pong arrived during the reading.
 */
async function readCounters(
  stats: CmapStatsReader,
  prefix: string,
): Promise<PolledCounters | undefined> {
  const startedAt = performance.now();
  let calls = 0;
  const read = async (key: string): Promise<number> => {
    calls += 1;
    return Number(await stats.get(`${prefix}.${key}`));
  };
  // On a busy host, many pings can be sent between two calls, and they would look lost. The
  // two counters belong together only if no pong has arrived in the meantime.
  const pongsReceived = await read('rx_pong_packets');
  // knet counts each attempt to send a ping. While Corosync is stopped on one node, the ICMP
  // errors from there make it retry pings to the other nodes, which share the socket.
  const pingsSent = (await read('tx_ping_packets')) - (await read('tx_ping_retries'));
  if ((await read('rx_pong_packets')) !== pongsReceived) return undefined;
  const counters = {
    pongsReceived,
    pingsSent,
    latencySamples: await read('latency_samples'),
    mtuBytes: await read('mtu'),
    localCallSeconds: (performance.now() - startedAt) / 1000 / calls,
  };
  return Object.values(counters).some(Number.isNaN) ? undefined : counters;
}
