import type { MembershipTracker } from '../../../corosync/membership.ts';
import type { CmapStatsReader } from '../../../corosync/stats.ts';
import type { KnetLinkStatus } from '../../../model/link.ts';
import { LinkQualityEstimator } from './estimator.ts';
import { type KnetLinkCounters, readLinkCounters } from './link-counters.ts';

/**
 * The shortest time between two readings of a link's counters. It limits the cost, however
 * often the exporter is scraped, and gives each estimate several pings.
 */
const MIN_READING_INTERVAL_SECONDS = 10;

type Membership = Pick<MembershipTracker, 'members' | 'countsByNode'>;

interface SampledLink {
  readonly estimator: LinkQualityEstimator;
  readAtSeconds: number;
  lastCounters?: KnetLinkCounters | undefined;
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
          (await readLinkCounters(stats, prefix, sampled.lastCounters)) ??
          (await readLinkCounters(stats, prefix, sampled.lastCounters));
        sampled.lastCounters = counters;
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
