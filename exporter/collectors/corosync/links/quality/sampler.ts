import type { MembershipTracker } from '../../../../corosync/membership.ts';
import type { CmapStatsReader } from '../../../../corosync/stats.ts';
import type { KnetLinkStatus } from '../../../../model/link.ts';
import { buildKnetLinkKeys, type KnetLinkKeys } from '../link-keys.ts';
import { findSameLink } from '../links.ts';
import { LinkQualityEstimator } from './estimator.ts';
import {
  type KnetLinkCounters,
  measureLocalCallSeconds,
  readLinkCounters,
} from './link-counters.ts';

/**
 * The shortest time between two readings of a link's counters. It limits the cost, however
 * often the exporter is scraped, and gives each estimate several pings.
 */
const MIN_READING_INTERVAL_SECONDS = 10;

type Membership = Pick<MembershipTracker, 'members' | 'countsByNode'>;

interface SampledLink extends Pick<KnetLinkStatus, 'node' | 'number'> {
  status: KnetLinkStatus;
  readonly keys: KnetLinkKeys;
  readonly estimator: LinkQualityEstimator;
  readAtSeconds: number;
  lastCounters?: KnetLinkCounters | undefined;
  lastLatencySeconds?: number | undefined;
  hasLatencyChanged: boolean;
}

/** Polls knet's counters of the local links, and adds the measured quality to each link. */
export class LinkQualitySampler {
  #links: readonly SampledLink[] = [];

  /** Forgets all measurements. Call it when Corosync may have restarted. */
  reset(): void {
    this.#links = [];
  }

  /** Reads the counters that are due, and returns the links with their `quality`. */
  async measure(
    stats: CmapStatsReader,
    links: readonly KnetLinkStatus[],
    membership: Membership,
  ): Promise<readonly KnetLinkStatus[]> {
    const nowSeconds = performance.now() / 1000;
    const isUp = ({ connected, node }: KnetLinkStatus): boolean =>
      connected && membership.members?.includes(node.id) !== false;
    const all = this.#updateLinks(links);
    const due = all.filter(
      ({ status, readAtSeconds }) =>
        isUp(status) && nowSeconds - readAtSeconds >= MIN_READING_INTERVAL_SECONDS,
    );
    const results = await readLinkCounters(stats, due);
    let localCallSeconds: number | undefined;
    let i = 0;
    for (const sampled of due) {
      const { status, estimator, keys } = sampled;
      const counters = results[i++];
      sampled.lastCounters = counters;
      sampled.lastLatencySeconds = status.latencySeconds;
      sampled.readAtSeconds = nowSeconds;
      if (!counters || status.latencySeconds === undefined) continue;
      const changes = membership.countsByNode.get(status.node.id);
      const reading = {
        atSeconds: nowSeconds,
        pingsSent: counters.pingsSent,
        pongsReceived: counters.pongsReceived,
        averageLatencySeconds: status.latencySeconds,
        latencySamples: counters.latencySamples,
        mtuBytes: counters.mtuBytes,
        localCallSeconds: 0,
        peerMembershipChanges: changes ? changes.joins + changes.leaves : 0,
      };
      if (estimator.isSlow(reading)) {
        localCallSeconds ??= await measureLocalCallSeconds(stats, keys.latency_ave);
        reading.localCallSeconds = localCallSeconds;
      }
      estimator.addReading(reading);
    }
    return all.map(({ status, estimator }) => ({
      ...status,
      quality: estimator.getQuality(nowSeconds, isUp(status)),
    }));
  }

  /** Starts to sample new links, and forgets those that have been removed. */
  #updateLinks(statuses: readonly KnetLinkStatus[]): readonly SampledLink[] {
    const known = this.#links;
    this.#links = statuses.map((status, i) => {
      const { node, number } = status;
      const sampled = findSameLink(known, status, i) ?? {
        node,
        number,
        status,
        keys: buildKnetLinkKeys(node.id, number),
        estimator: new LinkQualityEstimator(),
        readAtSeconds: Number.NEGATIVE_INFINITY,
        hasLatencyChanged: true,
      };
      sampled.status = status;
      sampled.hasLatencyChanged = status.latencySeconds !== sampled.lastLatencySeconds;
      return sampled;
    });
    return this.#links;
  }
}
