import { CmapTrack, type CmapValue } from '../../../src/index.ts';
import type { CmapConnection } from '../../corosync-client/client.ts';
import type { Sample } from '../../model/metric.ts';
import type { Metrics } from '../../model/transitional.ts';

export interface StatisticsState {
  /** Every numeric key of the statistics map that --collector.stats selects. */
  readonly stats?: Readonly<Record<string, number>> | undefined;
}

/** Corosync's statistics map, and what Corosync has announced of it. */
export class StatsMap {
  readonly #map: CmapConnection;
  readonly #announced: Map<string, CmapValue | undefined>;

  constructor(map: CmapConnection, announced: Map<string, CmapValue | undefined>) {
    this.#map = map;
    this.#announced = announced;
  }

  get(key: string): Promise<CmapValue | undefined> {
    return this.#map.get(key);
  }

  /**
   * The value that corosync announced last. Takes no call, except for the first time;
   * corosync looks for changes every 1.5 s.
   */
  async announced(key: string): Promise<CmapValue | undefined> {
    if (this.#announced.has(key)) return this.#announced.get(key);
    if ((await this.get(key)) === undefined) return undefined;
    // Changes only: corosync before 3.0.4 can crash when it announces that a key was
    // deleted.
    await this.#map.track(key, CmapTrack.CMAP_TRACK_MODIFY);
    const value = await this.get(key);
    // An announcement that arrived meanwhile is newer.
    if (!this.#announced.has(key)) this.#announced.set(key, value);
    return this.#announced.get(key);
  }
}

/**
 * Keys below `stats.ipcs.service` come and go: corosync before 3.1.4 can crash when one
 * goes while somebody lists them.
 */
const lastingStats = ['stats.pg.', 'stats.srp.', 'stats.knet.', 'stats.ipcs.global.'];

/** Every numeric key that `pattern` selects. */
export async function readSelectedStats(
  stats: CmapConnection,
  pattern: RegExp,
): Promise<Record<string, number>> {
  const values: Record<string, number> = {};
  for (const prefix of lastingStats) {
    for (const key of await stats.keys(prefix)) {
      const value = pattern.test(key) ? await stats.get(key) : undefined;
      if (typeof value === 'number' || typeof value === 'bigint')
        values[key] = Number(value);
    }
  }
  return values;
}

/** One rule makes a metric of any key. */
export function metrics({ stats = {} }: StatisticsState): Metrics {
  const found: Record<string, readonly [help: string, Sample[]]> = {};
  for (const [key, value] of Object.entries(stats)) {
    // stats.knet.node2.link1.tx_data_bytes is
    // corosync_stats_knet_tx_data_bytes{node_id="2",link="1"}
    const [, node_id, link] = /\.node(\d+)\.link(\d+)\./.exec(key) ?? [];
    const name = `corosync_${key.replace(/\.node\d+\.link\d+\./, '.').replace(/\W/g, '_')}`;
    found[name] ??= ['A statistic of corosync, see cmap_keys(7).', []];
    found[name][1].push([node_id && link ? { node_id, link } : {}, value]);
  }
  return found;
}
