import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../../test/lab/lab.ts';
import { readResidentMemoryKib } from '../../test/lab/processes.ts';
import {
  readLoggedRings,
  readSentBytes,
  readTokenCount,
} from '../../test/lab/traffic.ts';
import { readProcessCpuMs, readThreadCpuMs, readTotalCpuMs, sum } from '../cpu-time.ts';
import { getQuantile, scrapeOrThrow } from '../measure.ts';
import { startScraping } from '../scraping.ts';
import type { Contender } from './contenders.ts';
import { readHelperCpuMs } from './helpers.ts';
import type { Timing } from './part.ts';

/** What an average node uses in one scrape interval. */
export interface Usage {
  /** CPU time of all threads of the Corosync daemon, including those of knet. */
  readonly corosyncCpuMs: number;
  /** That of the thread that serves clients and runs Totem. */
  readonly corosyncMainThreadCpuMs: number;
  readonly tokenRotations: number;
  readonly sentBytes: number;
  /** CPU time of the exporter, and of the commands that it has run. */
  readonly exporterCpuMs: number;
  readonly mainThreadCpuMs: number;
  readonly helperCpuMs: number;
}

/** The duration and CPU time of a scrape that directly follows another. */
export interface Burst {
  readonly medianMs: number;
  readonly p90Ms: number;
  readonly cpuMs: number;
  readonly series: number;
}

/** The results of a phase with an exporter on every node. */
export interface Measurement {
  readonly name: string;
  readonly usage: Usage;
  /** The median duration of the paced scrapes. */
  readonly medianMs: number;
  /** The mean resident memory of the exporters after the paced scrapes. */
  readonly memoryMb: number;
  readonly burst: Burst;
}

/** Measures the cluster while no exporter or helper is running. */
export async function measureWithoutExporters(
  lab: Lab,
  { other, scrapeIntervalMs }: Timing,
): Promise<Usage> {
  await sleep(other.settleMs);
  return measureUsage(lab, [], other.measureMs, scrapeIntervalMs);
}

/** Starts an exporter on every node, measures the cluster, and stops the exporters. */
export async function measureWithExporters(
  lab: Lab,
  contender: Contender,
  intervalMs: number,
): Promise<Measurement> {
  const { name, port, timing } = contender;
  const exporters = await contender.start(lab);
  const pids = exporters.map(({ pid }) => pid as number);
  const scraping = new AbortController();
  const durationsMs = startScraping(lab, { port, intervalMs, signal: scraping.signal });
  await Promise.all([warmUp(lab, contender), sleep(timing.settleMs)]);

  const earlierScrapeCount = durationsMs.length;
  const usage = await measureUsage(lab, pids, timing.measureMs, intervalMs);
  scraping.abort();
  const pacedMs = durationsMs.slice(earlierScrapeCount);
  if (pacedMs.length === 0 || pacedMs.some(Number.isNaN))
    throw new Error(`A scrape of ${name} failed`);
  // Read before the burst, because an exporter keeps the memory that it needs for that.
  const memoryMb = (sum(pids.map(readResidentMemoryKib)) * 1024) / 1e6 / pids.length;
  const burst = await measureBurst(lab, contender, pids[0] as number);

  await Promise.all(exporters.map(stopProcess));
  return { name, usage, medianMs: getQuantile(pacedMs, 0.5), memoryMb, burst };
}

async function warmUp(lab: Lab, { port, warmUpScrapes }: Contender): Promise<void> {
  if (warmUpScrapes === 0) return;
  for (const { nodeid } of lab.nodes)
    await scrapeOrThrow(lab, { nodeid, port }, warmUpScrapes, 0);
}

async function measureUsage(
  lab: Lab,
  exporterPids: readonly number[],
  durationMs: number,
  intervalMs: number,
): Promise<Usage> {
  const readTotals = (): Omit<Usage, 'tokenRotations'> => ({
    corosyncCpuMs: sum(lab.nodes.map(({ pid }) => readProcessCpuMs(pid as number))),
    corosyncMainThreadCpuMs: sum(
      lab.nodes.map(({ pid = 0 }) => readThreadCpuMs(pid, pid)),
    ),
    sentBytes: readSentBytes(lab),
    exporterCpuMs: readTotalCpuMs(exporterPids),
    mainThreadCpuMs: sum(exporterPids.map((pid) => readThreadCpuMs(pid, pid))),
    helperCpuMs: readHelperCpuMs(lab),
  });
  const ringCount = readLoggedRings(lab, 1).count;
  // Reading the token count is a request to Corosync, so it stays outside of the period.
  const tokensBefore = await readTokenCount(lab, 1);
  const start = performance.now();
  const before = readTotals();
  await sleep(start + durationMs - performance.now());
  const intervals = (performance.now() - start) / intervalMs;
  const after = readTotals();
  const tokensAfter = await readTokenCount(lab, 1);
  if (readLoggedRings(lab, 1).count !== ringCount)
    throw new Error('The membership changed during the measurement');

  const average = (key: keyof typeof before): number =>
    (after[key] - before[key]) / lab.nodes.length / intervals;
  return {
    corosyncCpuMs: average('corosyncCpuMs'),
    corosyncMainThreadCpuMs: average('corosyncMainThreadCpuMs'),
    tokenRotations: (tokensAfter - tokensBefore) / intervals,
    sentBytes: average('sentBytes'),
    exporterCpuMs: average('exporterCpuMs'),
    mainThreadCpuMs: average('mainThreadCpuMs'),
    helperCpuMs: average('helperCpuMs'),
  };
}

/** Scrapes the exporter of node1 back to back. */
async function measureBurst(
  lab: Lab,
  { port, timing: { burstScrapes } }: Contender,
  pid: number,
): Promise<Burst> {
  const before = readTotalCpuMs([pid]);
  const { durationsMs, lastBody } = await scrapeOrThrow(
    lab,
    { nodeid: 1, port },
    burstScrapes,
    0,
  );
  return {
    medianMs: getQuantile(durationsMs, 0.5),
    p90Ms: getQuantile(durationsMs, 0.9),
    cpuMs: (readTotalCpuMs([pid]) - before) / burstScrapes,
    series: lastBody.match(/^\w/gm)?.length ?? 0,
  };
}

async function stopProcess(child: ChildProcess): Promise<void> {
  const exited = once(child, 'exit', { signal: AbortSignal.timeout(30_000) });
  child.kill();
  await exited;
}
