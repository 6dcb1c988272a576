import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createOptionsWithStateDir, Exporter } from '../test/lab/exporter.ts';
import { Lab } from '../test/lab/lab.ts';
import {
  listPacemakerHelperPids,
  startPacemakerHelper,
  startPacemakerWithResources,
} from '../test/lab/services.ts';
import { readTotalCpuMs } from './cpu-time.ts';
import {
  type Measurement,
  measurePaced,
  measureTargets,
  type Target,
} from './measure.ts';
import { table, writeReport } from './report.ts';
import { getCurrentVersion, type Version } from './versions.ts';

const CLUSTER_SIZES = [3, 16];
const SIMULATOR = fileURLToPath(new URL('simulated-exporter.mjs', import.meta.url));
const SIMULATIONS = [
  { name: 'Node.js and Express with a constant response', nodes: 0, resources: 0 },
  { name: '3 nodes', nodes: 3, resources: 0 },
  { name: '16 nodes', nodes: 16, resources: 0 },
  { name: '3 nodes with 1,000 Pacemaker resources', nodes: 3, resources: 1_000 },
];

/** The measurements on one real cluster: this version, ha_cluster_exporter, the baseline. */
interface ClusterResult {
  readonly nodes: number;
  readonly corosyncOnly: readonly Measurement[];
  readonly withPacemaker: readonly Measurement[];
  /** CPU time of pacemaker-status in the minute after a node went into standby. */
  readonly standbyCpuMs: number;
}

/** For each simulation, the CPU time per 15 seconds of this version and of the baseline. */
type SimulatedCpuMs = readonly (readonly number[])[];

/**
 * Compares speed and cost with ha_cluster_exporter, and with an earlier version if one is
 * given. Writes docs/reports/benchmark.md.
 */
export async function runFullBenchmark(baseline: Version | undefined): Promise<void> {
  const simulated = await measureSimulations(baseline);
  console.log(JSON.stringify(simulated));
  const results: ClusterResult[] = [];
  for (const nodes of CLUSTER_SIZES) {
    const lab = await Lab.up({ nodes, links: 2 });
    results.push(await measureCluster(lab, baseline).finally(() => lab.down()));
    console.log(JSON.stringify(results.at(-1)));
  }
  writeBenchmarkReport(results, simulated, baseline);
}

async function measureCluster(
  lab: Lab,
  baseline: Version | undefined,
): Promise<ClusterResult> {
  const nodes = lab.nodes.length;
  // The flag imitates a machine without Pacemaker.
  const corosyncOnly = await measureExporters(lab, baseline, 15_000, [
    '--crm-mon-path=/nonexistent',
  ]);
  await startPacemakerWithResources(lab);
  await startPacemakerHelper(lab, 1);
  if (baseline) await startPacemakerHelper(lab, 2, [], baseline.helper);
  await waitForStablePrediction(lab);
  const withPacemaker = await measureExporters(lab, baseline, 30_000, []);
  const helperPids = listPacemakerHelperPids(lab, 1);
  const before = readTotalCpuMs(helperPids);
  await lab.exec(1, 'crm_standby', ['--node', 'node2', '--update', 'on']);
  await sleep(60_000);
  const standbyCpuMs = readTotalCpuMs(helperPids) - before;
  return { nodes, corosyncOnly, withPacemaker, standbyCpuMs };
}

/** The predictions change while resources start. */
async function waitForStablePrediction(lab: Lab): Promise<void> {
  const command =
    "find /run/corosync-exporter/losses.xml -size +0 -not -newermt '-45 seconds'";
  while ((await lab.exec(1, 'sh', ['-c', command])).stdout === '') await sleep(1_000);
}

/**
 * Starts, measures and stops all exporters. Each measurement needs new processes, because
 * they keep the memory that they needed for the back-to-back scrapes.
 */
async function measureExporters(
  lab: Lab,
  baseline: Version | undefined,
  settleMs: number,
  competitorFlags: readonly string[],
): Promise<Measurement[]> {
  const exporter = new Exporter(lab, 1, createOptionsWithStateDir(lab, 1));
  const competitor = lab.spawn(
    1,
    'ha_cluster_exporter',
    ['--web.listen-address=127.0.0.1:9664', ...competitorFlags],
    { stdio: 'ignore' },
  );
  // On another node, because two exporters on one node would disturb each other.
  const earlier =
    baseline &&
    lab.spawn(2, baseline.main, [], {
      ...createOptionsWithStateDir(lab, 2),
      stdio: 'ignore',
    });
  await exporter.scrapeUntil(
    ({ value }) => value('corosync_membership_members') === lab.nodes.length,
    30_000,
  );
  // Lets knet and V8 settle.
  await sleep(settleMs);
  const toTarget = (name: string, nodeid: number, { pid }: ChildProcess): Target => ({
    name,
    nodeid,
    port: 15405,
    scrapesPerBurst: 200,
    pids: [pid as number, ...listPacemakerHelperPids(lab, nodeid)],
  });
  const measurements = await measureTargets(lab, [
    toTarget('corosync-exporter', 1, exporter.process),
    {
      name: 'ha_cluster_exporter',
      nodeid: 1,
      port: 9664,
      scrapesPerBurst: 20,
      pids: [competitor.pid as number],
    },
    ...(earlier ? [toTarget(baseline.name, 2, earlier)] : []),
  ]);
  for (const child of [exporter.process, competitor, ...(earlier ? [earlier] : [])]) {
    child.kill();
    await once(child, 'exit');
  }
  return measurements;
}

async function measureSimulations(
  baseline: Version | undefined,
): Promise<SimulatedCpuMs> {
  const versions = [getCurrentVersion(), ...(baseline ? [baseline] : [])];
  const lab = await Lab.up({ nodes: 1 });
  const env = { ...process.env, TMPDIR: lab.node(1).runDir };
  try {
    const targets = SIMULATIONS.flatMap(({ nodes, resources }, i) =>
      versions.map(({ name, main }, j): Target => {
        const port = 20_000 + 10 * i + j;
        const flags = readFileSync(main, 'utf8').split('\n')[0]?.match(/--\S+/g) ?? [];
        const args = [...flags, SIMULATOR, main, port, nodes, resources].map(String);
        const { pid = 0 } = lab.spawn(1, process.execPath, args, {
          env,
          stdio: ['ignore', 'ignore', 'inherit'],
        });
        return { name, nodeid: 1, port, scrapesPerBurst: 0, pids: [pid] };
      }),
    );
    await sleep(15_000);
    const cpuMs = (await measurePaced(lab, targets)).map((cost) => cost.totalCpuMs);
    return SIMULATIONS.map(() => cpuMs.splice(0, versions.length));
  } finally {
    await lab.down();
  }
}

function formatSection(title: string, measurements: readonly Measurement[]): string[] {
  const [own, competitor] = measurements as [Measurement, Measurement];
  const speedup = (competitor.burst.medianMs / own.burst.medianMs).toFixed(1);
  const percent = Math.round(
    (100 * own.paced.totalCpuMs) / competitor.paced.totalCpuMs,
  );
  const header = [
    'exporter',
    'burst: median (ms)',
    'burst: 90th percentile (ms)',
    'burst: CPU per scrape (ms)',
    'paced: CPU per 15 s (ms)',
    'paced: median (ms)',
    'paced: memory (MB)',
    'series',
  ];
  const rows = measurements.map(({ name, burst, paced, memoryMb, series }) => [
    name,
    ...[burst.medianMs, burst.p90Ms, burst.cpuMs, paced.totalCpuMs, paced.medianMs].map(
      (ms) => ms.toFixed(1),
    ),
    memoryMb.toFixed(0),
    series,
  ]);
  return [
    `### ${title}`,
    `Back-to-back scrapes are ${speedup} times faster than those of ha_cluster_exporter. With one scrape every 15 seconds, corosync-exporter needs ${percent} % of its CPU time.`,
    table(header, rows),
  ];
}

/** Tabulates the CPU time by layer. Each total includes the layers before it. */
function formatBreakdown(result: ClusterResult, simulated: SimulatedCpuMs): string {
  const [[constantMs = 0] = [], [simulatedMs = 0] = []] = simulated;
  const corosync = (result.corosyncOnly[0] as Measurement).paced;
  const pacemaker = (result.withPacemaker[0] as Measurement).paced;
  const layers = [
    ['Node.js and Express, with a constant response', constantMs],
    ["The exporter's code, on a simulated Corosync", simulatedMs],
    [
      'A real Corosync: the main thread passes each call to a worker thread, and sleeps',
      corosync.mainThreadCpuMs,
    ],
    ['The worker threads wake up, and wait for Corosync', corosync.exporterCpuMs],
    ["Pacemaker's process groups, helper files and metrics", pacemaker.exporterCpuMs],
    ['pacemaker-status and its crm_mon', pacemaker.totalCpuMs],
  ] as const;
  const rows = layers.map(([name, totalMs], i) => [
    name,
    (totalMs - (layers[i - 1]?.[1] ?? 0)).toFixed(1),
    totalMs.toFixed(1),
  ]);
  return table(['layer', 'adds (ms)', 'total (ms)'], rows);
}

function writeBenchmarkReport(
  results: readonly ClusterResult[],
  simulated: SimulatedCpuMs,
  baseline: Version | undefined,
): void {
  writeReport('benchmark', 'Benchmark', [
    'One node of a real cluster with two links is scraped over a persistent connection, as Prometheus does. "Burst" means back-to-back scrapes, and "paced" means one scrape every 15 seconds. CPU time includes every process that an exporter starts or needs, such as pacemaker-status. The same machine runs all cluster nodes, so compare the ratios, not the times.',
    ...results.flatMap(({ nodes, corosyncOnly, withPacemaker, standbyCpuMs }) => [
      `## ${nodes} nodes`,
      ...formatSection('Corosync and Pacemaker', withPacemaker),
      `The cluster did not change during the measurement, and the prediction that pacemaker-status repeats every ten minutes is not included. In the minute after node2 went into standby, pacemaker-status used ${Math.round(standbyCpuMs)} ms of CPU time.`,
      ...formatSection('Corosync only', corosyncOnly),
    ]),
    '## CPU time by layer',
    'Per 15 seconds with one scrape, on 3 nodes. After such a pause the CPU caches are cold, so each layer costs several times as much as in a burst.',
    formatBreakdown(results[0] as ClusterResult, simulated),
    '## Simulated clusters',
    'CPU time of the exporter alone, per 15 seconds with one scrape. Calls to the simulated Corosync cost almost nothing.',
    table(
      [
        'cluster',
        'corosync-exporter (ms)',
        ...(baseline ? [`${baseline.name} (ms)`] : []),
      ],
      SIMULATIONS.map(({ name }, i) => [
        name,
        ...(simulated[i] ?? []).map((ms) => ms.toFixed(1)),
      ]),
    ),
  ]);
}
