// Steps that several faults have in common.
import { setTimeout as sleep } from 'node:timers/promises';
import { Exporter } from '../lab/exporter.ts';
import { boot, type Site } from '../lab/site.ts';

/** Starts new exporters on all nodes, after the previous ones have exited. */
export async function startExporters({ lab, options, exporters }: Site): Promise<void> {
  exporters.splice(0, exporters.length, ...(await Exporter.onAll(lab, options)));
}

/** Stops the exporters on all nodes and starts them again, as a package upgrade does. */
export async function restartExporters(site: Site): Promise<void> {
  for (const exporter of site.exporters) await exporter.end('SIGTERM');
  await startExporters(site);
}

/** Shuts a node down cleanly, and boots it again after `downtimeSeconds`. */
export async function rebootCleanly(
  site: Site,
  nodeid: number,
  downtimeSeconds: number,
): Promise<void> {
  await site.pacemakers[nodeid - 1]?.end();
  site.sbds[nodeid - 1]?.end();
  await site.lab.node(nodeid).stop();
  await site.exporters[nodeid - 1]?.end('SIGTERM');
  await sleep(1000 * downtimeSeconds);
  await boot(site, nodeid);
}
