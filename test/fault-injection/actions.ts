// Steps that several faults have in common.
import { setTimeout as sleep } from 'node:timers/promises';
import { bootNodes, type ClusterStack } from '../lab/cluster-stack.ts';
import { Exporter } from '../lab/exporter.ts';

/** Starts new exporters on all nodes, after the previous ones have exited. */
export async function startExporters({
  lab,
  createExporterOptions,
  exporters,
}: ClusterStack): Promise<void> {
  exporters.splice(
    0,
    exporters.length,
    ...(await Exporter.startOnAllNodes(lab, createExporterOptions)),
  );
}

/** Stops the exporters on all nodes and starts them again, as a package upgrade does. */
export async function restartExporters(site: ClusterStack): Promise<void> {
  for (const exporter of site.exporters) await exporter.stop('SIGTERM');
  await startExporters(site);
}

/** Shuts a node down cleanly, and boots it again after `downtimeSeconds`. */
export async function rebootCleanly(
  site: ClusterStack,
  nodeid: number,
  downtimeSeconds: number,
): Promise<void> {
  await site.pacemakers[nodeid - 1]?.stop();
  site.sbds[nodeid - 1]?.kill();
  await site.lab.node(nodeid).stop();
  await site.exporters[nodeid - 1]?.stop('SIGTERM');
  await sleep(1000 * downtimeSeconds);
  await bootNodes(site, nodeid);
}
