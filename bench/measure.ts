import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Lab } from '../test/lab/lab.ts';
import { readResidentMemoryKib } from '../test/lab/processes.ts';
import { readProcessCpuMs, readThreadCpuMs, readTotalCpuMs } from './cpu-time.ts';

const BURST_ROUNDS = 5;
const WARM_UP_SCRAPES = 30;
const PACED_SCRAPES = 12;
const SCRAPE_INTERVAL_MS = 15_000;
const SCRAPER = fileURLToPath(new URL('scraper.mjs', import.meta.url));

/** A running exporter that is to be measured. */
export interface Target {
  readonly name: string;
  readonly nodeid: number;
  readonly port: number;
  /** The number of back-to-back scrapes in each round. */
  readonly scrapesPerBurst: number;
  /** The exporter's PID, then those of its helpers. Commands that they run count too. */
  readonly pids: readonly number[];
}

/** The cost of one 15-second interval with one scrape. */
export interface PacedCost {
  /** CPU time of the exporter and its helpers. */
  readonly totalCpuMs: number;
  readonly exporterCpuMs: number;
  readonly mainThreadCpuMs: number;
  /** The median duration of the scrape. */
  readonly medianMs: number;
}

/** The results for one exporter. */
export interface Measurement {
  readonly name: string;
  readonly paced: PacedCost;
  /** The duration and CPU time of a scrape that directly follows another. */
  readonly burst: {
    readonly medianMs: number;
    readonly p90Ms: number;
    readonly cpuMs: number;
  };
  /** Resident memory of the exporter after the paced scrapes. */
  readonly memoryMb: number;
  readonly series: number;
}

/** The output of scraper.mjs. A duration is null if that scrape failed. */
export interface ScraperOutput {
  readonly durationsMs: readonly (number | null)[];
  readonly lastBody: string;
}

/** Returns the value below which this fraction of the values lies. */
export const getQuantile = (values: readonly number[], fraction: number): number =>
  [...values].sort((a, b) => a - b)[Math.floor(fraction * (values.length - 1))] ??
  Number.NaN;

/** Scrapes a port of a node `count` times, from that node. */
export async function runScraper(
  lab: Lab,
  { nodeid, port }: Pick<Target, 'nodeid' | 'port'>,
  count: number,
  intervalMs: number,
): Promise<ScraperOutput> {
  const args = [SCRAPER, String(count), String(intervalMs), String(port)];
  return JSON.parse((await lab.exec(nodeid, process.execPath, args)).stdout);
}

async function scrapeOrThrow(
  lab: Lab,
  target: Target,
  count: number,
  intervalMs: number,
): Promise<{ durationsMs: readonly number[]; lastBody: string }> {
  const { durationsMs, lastBody } = await runScraper(lab, target, count, intervalMs);
  if (durationsMs.includes(null)) throw new Error(`A scrape of ${target.name} failed`);
  return { durationsMs: durationsMs as number[], lastBody };
}

/** Scrapes all targets every 15 seconds, staggered so that the scrapes do not overlap. */
export function measurePaced(
  lab: Lab,
  targets: readonly Target[],
): Promise<PacedCost[]> {
  return Promise.all(
    targets.map(async (target, i) => {
      await sleep((SCRAPE_INTERVAL_MS / targets.length) * i);
      // The first scrapes compile the code.
      await scrapeOrThrow(lab, target, WARM_UP_SCRAPES, 0);
      const [pid = 0] = target.pids;
      const readCpuMs = () => ({
        total: readTotalCpuMs(target.pids),
        exporter: readProcessCpuMs(pid),
        mainThread: readThreadCpuMs(pid, pid),
      });
      const before = readCpuMs();
      const { durationsMs } = await scrapeOrThrow(
        lab,
        target,
        PACED_SCRAPES,
        SCRAPE_INTERVAL_MS,
      );
      const after = readCpuMs();
      return {
        totalCpuMs: (after.total - before.total) / PACED_SCRAPES,
        exporterCpuMs: (after.exporter - before.exporter) / PACED_SCRAPES,
        mainThreadCpuMs: (after.mainThread - before.mainThread) / PACED_SCRAPES,
        medianMs: getQuantile(durationsMs, 0.5),
      };
    }),
  );
}

/** Measures each target with paced scrapes, and then with bursts of back-to-back scrapes. */
export async function measureTargets(
  lab: Lab,
  targets: readonly Target[],
): Promise<Measurement[]> {
  const paced = await measurePaced(lab, targets);
  const samples = targets.map((target) => ({
    target,
    memoryMb: (readResidentMemoryKib(target.pids[0]) * 1024) / 1e6,
    durationsMs: [] as number[],
    cpuMs: 0,
    lastBody: '',
  }));
  for (let round = 0; round < BURST_ROUNDS; round += 1) {
    for (const sample of samples) {
      const { target } = sample;
      const before = readTotalCpuMs(target.pids);
      const output = await scrapeOrThrow(lab, target, target.scrapesPerBurst, 0);
      sample.cpuMs += readTotalCpuMs(target.pids) - before;
      sample.durationsMs.push(...output.durationsMs);
      sample.lastBody = output.lastBody;
    }
  }
  return samples.map(({ target, memoryMb, durationsMs, cpuMs, lastBody }, i) => ({
    name: target.name,
    paced: paced[i] as PacedCost,
    burst: {
      medianMs: getQuantile(durationsMs, 0.5),
      p90Ms: getQuantile(durationsMs, 0.9),
      cpuMs: cpuMs / durationsMs.length,
    },
    memoryMb,
    series: lastBody.match(/^\w/gm)?.length ?? 0,
  }));
}
