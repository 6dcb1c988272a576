import type { MetricDefinition, Sample } from '../../../model/metric.ts';
import type { CorosyncState } from '../../state.ts';

const LINK_IN_KEY = /\.node(\d+)\.link(\d+)\./;

/**
 * Declares a metric for each key that `--collector.stats` selects. For example,
 * `stats.knet.node2.link1.tx_data_bytes` becomes
 * `corosync_stats_knet_tx_data_bytes{node_id="2",link="1"}`.
 */
export function defineMetricsForStatsMapKeys({
  stats = {},
}: CorosyncState): readonly MetricDefinition<CorosyncState>[] {
  const samplesByName = new Map<string, Sample[]>();
  for (const [key, value] of Object.entries(stats)) {
    const [, nodeId, link] = LINK_IN_KEY.exec(key) ?? [];
    const name = `corosync_${key.replace(LINK_IN_KEY, '.').replace(/\W/g, '_')}`;
    samplesByName
      .getOrInsert(name, [])
      .push([nodeId && link ? { node_id: nodeId, link } : {}, value]);
  }
  return Array.from(samplesByName, ([name, samples]) => ({
    name,
    type: name.endsWith('_total') ? 'counter' : 'gauge',
    help: "A value from Corosync's stats map, see cmap_keys(7).",
    labelNames: ['node_id', 'link'],
    read: () => samples,
  }));
}
