import { createMetricsScrapeFunction } from '../../exporter/metrics/exposition.ts';
import type { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';

/** Returns a function that scrapes a monitor, and resolves to the text of /metrics. */
export function createScraper(monitor: ClusterMonitor): () => Promise<string> {
  const expose = createMetricsScrapeFunction(monitor);
  return async () => (await expose()).join('');
}
