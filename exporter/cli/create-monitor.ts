import { checkLibraries } from '../../src/index.ts';
import { createDisabledReader } from '../collectors/disabled-reader.ts';
import { createComponentStatusReaders } from '../collectors/index.ts';
import { pacemakerCollector } from '../collectors/pacemaker/collector.ts';
import { type ExporterConfig, listDisabledCollectors } from '../config/config.ts';
import type { ClusterState } from '../health/state.ts';
import { ClusterMonitor, type MonitorOptions } from '../monitor/cluster-monitor.ts';
import { nativeCorosyncClient } from '../monitor/native-client.ts';
import { createOfflineNodeReader } from '../monitor/offline-node-reader.ts';
import { listLocalCephDaemons } from '../reboot/ceph/daemons.ts';
import { listOwnChecks } from '../reboot/own-checks.ts';

const ANY_NAME = /^/;

/** Creates the monitor for the local cluster, or for the simulated cluster of `--demo`. */
export async function createClusterMonitor(
  config: ExporterConfig,
  demo: boolean,
  extraOptions: Partial<MonitorOptions> = {},
): Promise<ClusterMonitor> {
  const disabledCollectors = listDisabledCollectors(config);
  const options = {
    dispatchIntervalMs: config['dispatch.interval'],
    joinsGroups: config['cpg.join'],
    statsPattern: config['collector.stats'],
    showsExitReasons: config['pacemaker.exit-reasons'],
    settings: {
      overrides: config.overrides,
      selectsAttributes: config['pacemaker.attributes'] !== undefined,
      usuallyOff: config['usually-off'],
      disabledCollectors,
      isMetricsOnly: config['metrics-only'],
    },
    ...extraOptions,
  };
  if (demo) return createDemoMonitor(options);
  checkLibraries();
  const monitor: ClusterMonitor = new ClusterMonitor({
    corosync: nativeCorosyncClient,
    readOfflineNode: createOfflineNodeReader({
      getLastRecord: () => options.historyStore?.localRecords.at(-1),
      getApprovedUntil: () => options.lockStore?.approvedUntil,
    }),
    listCephDaemons: listLocalCephDaemons,
    listOwnChecks,
    readers: createComponentStatusReaders(
      {
        attributes: config['pacemaker.attributes'],
        shownAttributes: config['ha-cluster-metrics']
          ? ANY_NAME
          : config['pacemaker.attributes'],
        showsExitReasons: options.showsExitReasons,
        failingBeforeRestart: options.alertTracker?.beforeRestart?.checkIds,
        // Pacemaker deletes a failure as soon as it has fenced the node for it, so every
        // status update is read, even between scrapes.
        onChange: () => monitor.readInBackground(),
      },
      disabledCollectors,
    ),
    ...options,
  });
  return monitor;
}

/**
 * Creates the monitor for a command that reads the cluster once and exits. On a real cluster,
 * it does not join the exporters' CPG group, because each join would increase the counters of
 * the running exporters.
 */
export async function createOneShotMonitor(
  config: ExporterConfig,
  demo: boolean,
): Promise<ClusterMonitor> {
  if (!demo) return createClusterMonitor(config, false, { joinsGroups: false });
  const monitor = await createClusterMonitor(config, true);
  // The first read joins the group, and only the next one has the simulated peers' reports.
  await monitor.read();
  return monitor;
}

/** Takes one snapshot of the cluster in this process, without the running exporter. */
export const readClusterOnce = async (
  config: ExporterConfig,
  demo: boolean,
): Promise<ClusterState> => (await createOneShotMonitor(config, demo)).read();

/** Creates the monitor for `--demo`, whose cluster starts healthy and then has one fault after another. */
async function createDemoMonitor(
  options: Omit<MonitorOptions, 'corosync'>,
): Promise<ClusterMonitor> {
  const { startDemoCluster } = await import('../demo/scenario.ts');
  const { corosync, pacemaker } = startDemoCluster();
  return new ClusterMonitor({
    corosync,
    readers: [
      options.settings?.disabledCollectors?.includes(pacemaker.name)
        ? createDisabledReader(pacemakerCollector)
        : pacemaker,
    ],
    simulated: true,
    ...options,
  });
}
