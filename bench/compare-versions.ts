import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, statSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createOptionsWithStateDir } from '../test/lab/exporter.ts';
import { Lab } from '../test/lab/lab.ts';
import { collectOutput, pollUntil } from '../test/lab/processes.ts';
import {
  listPacemakerHelperPids,
  startPacemakerHelper,
  startPacemakerWithResources,
} from '../test/lab/services.ts';
import { readProcessCpuMs, readTotalCpuMs } from './cpu-time.ts';
import { addRunningResources } from './many-resources.ts';
import { table, writeReport } from './report.ts';
import { getCurrentVersion, type Version } from './versions.ts';

const WARM_UP_SCRAPES = 50;
const SCRAPES = 80;
/** The pause after each scrape. Two exporters take turns, so each waits twice as long. */
const PAUSE_MS = 250;
const SETTLE_TIMEOUT_MS = 300_000;
const SCRAPER = fileURLToPath(new URL('alternating-scraper.mjs', import.meta.url));

/** An exporter and its Pacemaker helper on one node. */
interface Instance {
  readonly nodeid: number;
  readonly exporter: ChildProcess;
  readonly helper: ChildProcess;
}

/** The cost of one version in one run. */
interface Cost {
  readonly exporterMsPerScrape: number;
  /** The helper works on a timer, not for each scrape. */
  readonly helperMsPer15Seconds: number;
  readonly series: number;
}

/** The costs of the baseline and of this version, measured at the same time. */
type Run = readonly [baseline: Cost, current: Cost];

/**
 * Compares the CPU time per scrape with that of another version on one real cluster, and
 * writes docs/reports/cpu.md.
 */
export async function compareVersions(baseline: Version): Promise<void> {
  const versions = [baseline, getCurrentVersion()];
  const results = new Map<string, readonly Run[]>();
  const lab = await Lab.up({ nodes: 3, links: 2 });
  try {
    await startPacemakerWithResources(lab);
    // The third node is not measured, but the others need its reports.
    const observer = await startInstance(lab, 1, getCurrentVersion());
    // The predictions change while the resources start.
    await waitUntilIdle(lab, observer, 'nginx', 45_000);
    results.set('3 nodes', await measureOnBothNodes(lab, versions, 'nginx'));
    await addRunningResources(lab, 1_000);
    results.set(
      '3 nodes, 1,000 resources',
      await measureOnBothNodes(lab, versions, 'service1000'),
    );
  } finally {
    await lab.down();
  }
  writeComparison(baseline, results);
}

/**
 * Two exporters on one node would disturb each other, so the versions run on node2 and
 * node3. They then swap nodes, which cancels out any difference between those.
 */
async function measureOnBothNodes(
  lab: Lab,
  versions: readonly Version[],
  lastResource: string,
): Promise<Run[]> {
  const runs: Run[] = [];
  for (const nodeids of [
    [2, 3],
    [3, 2],
  ]) {
    const instances = await Promise.all(
      versions.map((version, i) => startInstance(lab, nodeids[i] as number, version)),
    );
    await Promise.all(instances.map((each) => waitUntilIdle(lab, each, lastResource)));
    runs.push(await measure(lab, instances));
    console.log(JSON.stringify(runs.at(-1)));
    await Promise.all(instances.map(stopInstance));
  }
  return runs;
}

const getPredictionFile = (lab: Lab, nodeid: number): string =>
  join(lab.node(nodeid).runDir, 'corosync-exporter/losses.xml');

async function startInstance(
  lab: Lab,
  nodeid: number,
  version: Version,
): Promise<Instance> {
  // Neither version may inherit the files of the other.
  rmSync(join(getPredictionFile(lab, nodeid), '..'), { recursive: true, force: true });
  const helper = await startPacemakerHelper(lab, nodeid, [], version.helper);
  const exporter = lab.spawn(nodeid, version.main, [], {
    ...createOptionsWithStateDir(lab, nodeid),
    stdio: 'ignore',
  });
  return { nodeid, exporter, helper };
}

async function stopInstance({ exporter, helper }: Instance): Promise<void> {
  const exits = [exporter, helper].map((child) => once(child, 'exit'));
  exporter.kill();
  helper.kill();
  await Promise.all(exits);
}

const fetchMetrics = async (lab: Lab, nodeid: number): Promise<string> =>
  (await lab.exec(nodeid, 'curl', ['-s', 'localhost:15405/metrics'])).stdout;

/** Waits until the helper has finished its prediction, and the exporter shows the resource. */
async function waitUntilIdle(
  lab: Lab,
  { nodeid }: Instance,
  resource: string,
  quietMs = 5_000,
): Promise<void> {
  const isIdle = async (): Promise<boolean> => {
    const file = statSync(getPredictionFile(lab, nodeid), { throwIfNoEntry: false });
    if (!file?.size || Date.now() - file.mtimeMs < quietMs) return false;
    const metrics = await fetchMetrics(lab, nodeid);
    return /^pacemaker_up 1$/m.test(metrics) && metrics.includes(`"${resource}"`);
  };
  if (!(await pollUntil(isIdle, SETTLE_TIMEOUT_MS, 1_000)))
    throw new Error(`node${nodeid} has no stable failover prediction for ${resource}`);
}

/** Returns the CPU time of the helper, of its crm_mon, and of the commands that it has run. */
async function readHelperCpuMs(lab: Lab, nodeid: number): Promise<number> {
  for (;;) {
    try {
      return readTotalCpuMs(listPacemakerHelperPids(lab, nodeid));
    } catch (error) {
      // A command has just exited. Its time is now in the total of the helper.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      await sleep(10);
    }
  }
}

async function measure(lab: Lab, instances: readonly Instance[]): Promise<Run> {
  const hosts = instances.map(({ nodeid }) => lab.node(nodeid).name);
  const scrapeInTurn = async (rounds: number, pauseMs: number): Promise<void> => {
    const args = [SCRAPER, String(rounds), String(pauseMs), ...hosts];
    const { code, stderr } = await collectOutput(
      lab.spawnOutside(process.execPath, args),
    );
    if (code !== 0) throw new Error(`A scrape failed: ${stderr}`);
  };
  const startMeter = async ({ nodeid, exporter }: Instance) => {
    const helperBefore = await readHelperCpuMs(lab, nodeid);
    const exporterBefore = readProcessCpuMs(exporter.pid as number);
    const startedAt = performance.now();
    return async (): Promise<Cost> => {
      const exporterMs = readProcessCpuMs(exporter.pid as number) - exporterBefore;
      const helperMs = (await readHelperCpuMs(lab, nodeid)) - helperBefore;
      const elapsedMs = performance.now() - startedAt;
      const metrics = await fetchMetrics(lab, nodeid);
      // An exporter that has lost Pacemaker would look cheap.
      if (!/^pacemaker_up 1$/m.test(metrics))
        throw new Error(`Pacemaker on node${nodeid} stopped responding during the run`);
      return {
        exporterMsPerScrape: exporterMs / SCRAPES,
        helperMsPer15Seconds: (15_000 * helperMs) / elapsedMs,
        series: metrics.match(/^\w/gm)?.length ?? 0,
      };
    };
  };
  // The first scrapes compile the code.
  await scrapeInTurn(WARM_UP_SCRAPES, 0);
  const meters = await Promise.all(instances.map(startMeter));
  await scrapeInTurn(SCRAPES, PAUSE_MS);
  return (await Promise.all(meters.map((read) => read()))) as [Cost, Cost];
}

function formatChange(before: number, after: number): string {
  const percent = 100 * (after / before - 1);
  return `${percent > 0 ? '+' : ''}${percent.toFixed(1)} %`;
}

function writeComparison(
  baseline: Version,
  results: ReadonlyMap<string, readonly Run[]>,
): void {
  const tabulate = (field: keyof Cost, digits: number): string =>
    table(
      ['cluster', baseline.name, 'this version', 'change', 'change in each run'],
      Array.from(results, ([name, runs]) => {
        const [before, after] = ([0, 1] as const).map(
          (side) => runs.reduce((sum, run) => sum + run[side][field], 0) / runs.length,
        ) as [number, number];
        const changes = runs.map(([old, now]) => formatChange(old[field], now[field]));
        return [
          name,
          before.toFixed(digits),
          after.toFixed(digits),
          formatChange(before, after),
          changes.join(', '),
        ];
      }),
    );
  writeReport('cpu', `CPU time compared with ${baseline.name}`, [
    `Both versions run at the same time on two nodes of one real cluster with Corosync, Pacemaker and two links. They are scraped in turn, ${SCRAPES} times each, with a pause of ${PAUSE_MS} ms after each scrape. Then they swap nodes for a second run. CPU time comes from /proc/PID/task/*/schedstat, so it excludes time spent waiting for a CPU. Other load affects both versions alike: compare the ratios, not the times. The load average at the end was ${loadavg()[1]?.toFixed(1)}.`,
    'The 1,000 resources are in the real CIB and recorded there as running, but their agents were never run. Nothing changes in the cluster during a run.',
    '## Exporter: CPU time per scrape (ms)',
    'All threads, including garbage collection and the work between scrapes. A scrape after a pause of 15 seconds costs more, because the CPU caches are cold.',
    tabulate('exporterMsPerScrape', 2),
    '## Helper: CPU time per 15 seconds (ms)',
    'pacemaker-status, its crm_mon and the commands that it runs. Their cost does not depend on scrapes. A run covers only a few of their liveness checks, and commands are counted in steps of 10 ms, so these numbers are rough. A single query or prediction dominates the run in which it happens.',
    tabulate('helperMsPer15Seconds', 1),
    '## Series per scrape',
    tabulate('series', 0),
  ]);
}
