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

/** Starts the current exporter on a node, and lets Prometheus reach it. */
export function startExporter(
  { lab, exporters, createExporterOptions }: ClusterStack,
  nodeid: number,
): void {
  lab.setScrapesBlocked(nodeid, false);
  exporters[nodeid - 1] = new Exporter(lab, nodeid, createExporterOptions(lab, nodeid));
}

/** Edits corosync.conf on these nodes, and reloads it from the first of them. */
export async function editConfig(
  { lab, run }: ClusterStack,
  nodeids: readonly number[],
  edit: (text: string) => string,
): Promise<void> {
  for (const nodeid of nodeids) lab.node(nodeid).configure(edit);
  await run(nodeids[0] as number, 'corosync-cfgtool -R');
}

/** Shuts a node down cleanly, so that its scrapes time out. */
export async function shutDown(site: ClusterStack, nodeid: number): Promise<void> {
  await site.pacemakers[nodeid - 1]?.stop();
  await site.exporters[nodeid - 1]?.stop('SIGTERM');
  await site.lab.node(nodeid).stop();
  site.lab.setScrapesBlocked(nodeid, true);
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
