import { createExposition } from '../../exporter/metrics/exposition.ts';
import type { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';

/** Returns a function that scrapes the cluster. */
export function exposeText(cluster: ClusterMonitor): () => Promise<string> {
  const expose = createExposition(cluster);
  return async () => (await expose()).join('');
}
