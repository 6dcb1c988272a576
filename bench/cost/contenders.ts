import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Lab } from '../../test/lab/lab.ts';
import { pollUntil } from '../../test/lab/processes.ts';
import {
  listPacemakerHelperPids,
  startPacemakerHelper,
} from '../../test/lab/services.ts';
import { startExporters } from '../network/cluster.ts';
import { EXPORTER_PORT, type PacedScrape, startScraping } from '../scraping.ts';

const SUBREAPER = fileURLToPath(new URL('subreaper.py', import.meta.url));
const HA_CLUSTER_EXPORTER_PORT = 9664;
/** V8 compiles the code during the first scrapes. */
const WARM_UP_SCRAPES = 30;

/** One kind of exporter, which runs on every node and is being scraped. */
export interface Contender {
  /** All scrapes so far. */
  readonly scrapes: readonly PacedScrape[];
  getExporterPid(nodeid: number): number;
  listHelperPids(nodeid: number): number[];
  /** The process that collects the CPU time of each crm_mon that the helper ends. */
  getSubreaperPid?(nodeid: number): number | undefined;
  /** Ends the scraping and the exporters. */
  stop(): void;
}

/** Starts the exporter of this checkout with a state directory, and its helper. */
export async function startOwnExporter(
  lab: Lab,
  hasPacemaker: boolean,
  intervalMs: number,
): Promise<Contender> {
  const subreapers = await Promise.all(
    (hasPacemaker ? lab.nodes : []).map(({ nodeid }) =>
      startPacemakerHelper(lab, nodeid, ['python3', SUBREAPER]),
    ),
  );
  const exporters = await startExporters(lab, 'current');
  if (hasPacemaker) await waitForSample(lab, EXPORTER_PORT, 'pacemaker_failover_ready');
  const urls = Array(WARM_UP_SCRAPES).fill(`localhost:${EXPORTER_PORT}/metrics`);
  for (const { nodeid } of lab.nodes)
    await lab.exec(nodeid, 'curl', ['-s', '--compressed', ...urls]);
  const processes = exporters.map((exporter) => exporter.process);
  return {
    ...(await scrapeContinuously(lab, processes, EXPORTER_PORT, intervalMs)),
    getSubreaperPid: (nodeid) => subreapers[nodeid - 1]?.pid,
    listHelperPids: (nodeid) =>
      hasPacemaker ? listPacemakerHelperPids(lab, nodeid) : [],
  };
}

/** Starts ClusterLabs' ha_cluster_exporter. */
export async function startHaClusterExporter(
  lab: Lab,
  hasPacemaker: boolean,
  intervalMs: number,
): Promise<Contender> {
  const port = HA_CLUSTER_EXPORTER_PORT;
  const flags = [
    `--web.listen-address=:${port}`,
    // Imitates a machine on which these are not installed.
    '--sbd-path=/nonexistent',
    '--drbdsetup-path=/nonexistent',
    ...(hasPacemaker ? [] : ['--crm-mon-path=/nonexistent']),
  ];
  const processes = lab.nodes.map(({ nodeid }) =>
    lab.spawn(nodeid, 'ha_cluster_exporter', flags, { stdio: 'ignore' }),
  );
  await waitForSample(lab, port, 'ha_cluster_corosync_quorate 1');
  if (hasPacemaker) await waitForSample(lab, port, 'ha_cluster_pacemaker_resources');
  return scrapeContinuously(lab, processes, port, intervalMs);
}

/** Starts to scrape running exporters. `processes` is in the order of the nodes. */
export async function scrapeContinuously(
  lab: Lab,
  processes: readonly ChildProcess[],
  port: number,
  intervalMs: number,
): Promise<Contender> {
  const scraping = new AbortController();
  const scrapes: PacedScrape[] = [];
  startScraping(lab, {
    port,
    intervalMs,
    signal: scraping.signal,
    onScrape: (scrape) => scrapes.push(scrape),
  });
  if (!(await pollUntil(() => scrapes.length > 0, 60_000)))
    throw new Error('The scraper did not start');
  // The phases then begin and end between two scrapes.
  await sleep(intervalMs / lab.nodes.length / 4);
  return {
    scrapes,
    getExporterPid: (nodeid) => processes[nodeid - 1]?.pid as number,
    listHelperPids: () => [],
    stop() {
      scraping.abort();
      for (const each of processes) each.kill();
    },
  };
}

/** Waits until the exporter on every node serves a sample. Throws on timeout. */
export async function waitForSample(
  lab: Lab,
  port: number,
  sample: string,
): Promise<void> {
  const args = ['-s', '--max-time', '10', `localhost:${port}/metrics`];
  for (const { nodeid, name } of lab.nodes) {
    const isServed = async (): Promise<boolean> =>
      (await lab.exec(nodeid, 'curl', args)).stdout.includes(`\n${sample}`);
    if (!(await pollUntil(isServed, 300_000, 1_000)))
      throw new Error(`Port ${port} of ${name} does not serve ${sample}`);
  }
}
