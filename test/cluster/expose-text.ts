import type { Cluster } from '../../exporter/cluster/cluster.ts';
import { createExposition } from '../../exporter/cluster/exposition.ts';

/** Returns a function that scrapes the cluster. */
export function exposeText(cluster: Cluster): () => Promise<string> {
  const expose = createExposition(cluster);
  return async () => (await expose()).join('');
}
