import { checkLibraries } from '../../src/index.ts';
import { createReaders } from '../collectors/index.ts';
import type { Config } from '../config/config.ts';
import { nativeClient } from '../corosync-client/native-client.ts';
import { ClusterMonitor, type MonitorOptions } from '../monitor/cluster-monitor.ts';

/** The cluster that this node belongs to, or that of `--demo`. */
export async function createMonitor(
  config: Config,
  demo: boolean,
  more: Partial<MonitorOptions> = {},
): Promise<ClusterMonitor> {
  const options = {
    interval: config['dispatch.interval'],
    join: config['cpg.join'],
    stats: config['collector.stats'],
    settings: {
      overrides: config.overrides,
      selectsAttributes: config['pacemaker.attributes'] !== undefined,
    },
    ...more,
  };
  if (demo) return createDemoCluster(options);
  checkLibraries();
  const cluster: ClusterMonitor = new ClusterMonitor({
    corosync: nativeClient,
    sources: createReaders({
      attributes: config['pacemaker.attributes'],
      // Pacemaker deletes a failure as soon as it has fenced the node for it, so each
      // of its answers counts.
      onChange: () => void cluster.read(),
    }),
    ...options,
  });
  return cluster;
}

/** It does not exist, and loses a node, a link or its quorum now and then. */
async function createDemoCluster(
  options: Omit<MonitorOptions, 'corosync'>,
): Promise<ClusterMonitor> {
  const { createDemo, playScenario } = await import('../demo/scenario.ts');
  const { createDemoPacemaker } = await import('../demo/simulated-pacemaker.ts');
  const corosync = createDemo();
  void playScenario(corosync);
  const sources = [createDemoPacemaker(() => corosync.members)];
  return new ClusterMonitor({ corosync, sources, simulated: true, ...options });
}
