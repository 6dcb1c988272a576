import type { ObservedClusterOptions, ObservedLabCluster } from './observed-cluster.ts';

/** One experiment of `npm run soak -- links`, on a cluster of its own. */
export interface LinkQualityScenario {
  readonly cluster: ObservedClusterOptions;
  /** Resolves to the measured result, and throws if the exporter's behavior is wrong. */
  run(cluster: ObservedLabCluster): Promise<string>;
}
