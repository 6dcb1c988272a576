import { checkLibraries } from '../../src/index.ts';
import { createCollectorReaders } from '../collectors/index.ts';
import type { ExporterConfig } from '../config/config.ts';
import { listLocalCephDaemons } from '../monitor/ceph-daemons.ts';
import { ClusterMonitor, type MonitorOptions } from '../monitor/cluster-monitor.ts';
import { nativeCorosyncClient } from '../monitor/native-client.ts';

/** Creates the monitor for the local cluster, or for the simulated cluster of `--demo`. */
export async function createClusterMonitor(
  config: ExporterConfig,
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
    corosync: nativeCorosyncClient,
    listCephDaemons: listLocalCephDaemons,
    readers: createCollectorReaders({
      attributes: config['pacemaker.attributes'],
      // Pacemaker deletes a failure as soon as it has fenced the node for it, so every
      // status update is read, even between scrapes.
      onChange: () => monitor.readInBackground(),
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
  const { createDemoCorosync, runDemoFaultLoop } = await import('../demo/scenario.ts');
  const { createDemoPacemakerReader } = await import('../demo/simulated-pacemaker.ts');
  const corosync = createDemoCorosync();
  void runDemoFaultLoop(corosync);
  const readers = [createDemoPacemakerReader(() => corosync.members)];
  return new ClusterMonitor({ corosync, readers, simulated: true, ...options });
}
