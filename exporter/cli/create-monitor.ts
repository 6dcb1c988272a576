import { checkLibraries } from '../../src/index.ts';
import { createReaders } from '../collectors/index.ts';
import type { Config } from '../config/config.ts';
import { listLocalCephDaemons } from '../monitor/ceph-daemons.ts';
import { ClusterMonitor, type MonitorOptions } from '../monitor/cluster-monitor.ts';
import { nativeClient } from '../monitor/native-client.ts';

/** Creates the monitor for the local cluster, or for the simulated cluster of `--demo`. */
export async function createMonitor(
  config: Config,
  demo: boolean,
  extraOptions: Partial<MonitorOptions> = {},
): Promise<ClusterMonitor> {
  const options = {
    dispatchIntervalMs: config['dispatch.interval'],
    joinsGroups: config['cpg.join'],
    statsPattern: config['collector.stats'],
    settings: {
      overrides: config.overrides,
      selectsAttributes: config['pacemaker.attributes'] !== undefined,
    },
    ...extraOptions,
  };
  if (demo) return createDemoMonitor(options);
  checkLibraries();
  const monitor: ClusterMonitor = new ClusterMonitor({
    corosync: nativeClient,
    listCephDaemons: listLocalCephDaemons,
    readers: createReaders({
      attributes: config['pacemaker.attributes'],
      // Pacemaker deletes a failure as soon as it has fenced the node for it, so every
      // status update is read, even between scrapes.
      onChange: () => void monitor.read(),
    }),
    ...options,
  });
  return monitor;
}

/**
 * Creates the cluster monitor for `--demo`, whose simulated cluster loses a link, a node and
 * its quorum in turn.
 */
async function createDemoMonitor(
  options: Omit<MonitorOptions, 'corosync'>,
): Promise<ClusterMonitor> {
  const { createDemoCorosync, playScenario } = await import('../demo/scenario.ts');
  const { createDemoPacemaker } = await import('../demo/simulated-pacemaker.ts');
  const corosync = createDemoCorosync();
  void playScenario(corosync);
  const readers = [createDemoPacemaker(() => corosync.members)];
  return new ClusterMonitor({ corosync, readers, simulated: true, ...options });
}
