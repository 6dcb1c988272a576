import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CorosyncNode } from '../../test/lab/corosync-node.ts';
import { readResidentMemoryKib } from '../../test/lab/processes.ts';
import { readTotalCpuMs, sum } from '../cpu-time.ts';
import type { PacedScrape } from '../scraping.ts';
import type { Contender } from './contender.ts';

/** What one kind of exporter has used on an average node, in an average scrape interval. */
export interface Phase {
  /** The name of the exporter. */
  readonly name: string;
  readonly intervals: number;
  /** With all threads, and the commands that the exporter has run. */
  readonly exporterCpuMs: number;
  /** With crm_mon, and the commands that the helper has run. */
  readonly helperCpuMs: number;
  /** The resident memory at the end, on the node that has the most. */
  readonly exporterMemoryMb: number;
  readonly helperMemoryMb: number;
  /** In how many intervals the helper of an average node has published a prediction. */
  readonly predictionCount: number;
  /** The machine's load average of one minute, at the end of each interval. */
  readonly loads: readonly number[];
  readonly scrapes: readonly PacedScrape[];
}

/** Returns the CPU time of the exporter and its helper in an average scrape interval. */
export const getCpuMs = (phase: Phase): number =>
  phase.exporterCpuMs + phase.helperCpuMs;

export const countFailedScrapes = (scrapes: readonly PacedScrape[]): number =>
  scrapes.filter(({ body }) => body === undefined).length;

/**
 * Measures an exporter on nodes for a number of scrape intervals, or until the end of the interval
 * in which a task ends. Throws if that task fails, or all scrapes do.
 */
export async function measurePhase(
  nodes: readonly CorosyncNode[],
  contender: Contender,
  duration: number | Promise<unknown>,
  intervalMs: number,
): Promise<Phase> {
  const ids = nodes.map(({ nodeid }) => nodeid);
  const { name, readPredictionTime } = contender.definition;
  const listExporters = (): number[][] =>
    ids.map((id) => contender.listExporterPids(id));
  const listHelpers = (): number[][] => ids.map((id) => contender.listHelperPids(id));
  const readPredictionTimes = (): (number | undefined)[] =>
    ids.map((id) => readPredictionTime?.(id));

  const start = performance.now();
  const earlierScrapeCount = contender.scrapes.length;
  const exporterBeforeMs = readTotalCpuMs(listExporters().flat());
  const helperBeforeMs = readTotalCpuMs(listHelpers().flat());
  const loads: number[] = [];
  let predictionCount = 0;
  let intervals = 0;
  let hasTaskEnded = false;
  if (typeof duration !== 'number')
    void Promise.allSettled([duration]).then(() => (hasTaskEnded = true));
  while (intervals !== duration && !hasTaskEnded) {
    intervals += 1;
    const before = readPredictionTimes();
    await sleep(Math.max(0, start + intervals * intervalMs - performance.now()));
    predictionCount += readPredictionTimes().filter(
      (time, n) => time !== before[n],
    ).length;
    loads.push(loadavg()[0] ?? Number.NaN);
  }
  await duration;

  const scrapes = contender.scrapes
    .slice(earlierScrapeCount)
    .filter(({ host }) => nodes.some((node) => node.name === host));
  // A scrape that times out on an overloaded machine still costs its CPU time.
  if (countFailedScrapes(scrapes) === scrapes.length)
    throw new Error(`All scrapes of ${name} failed`);
  const averageSince = (beforeMs: number, pids: readonly number[][]): number =>
    (readTotalCpuMs(pids.flat()) - beforeMs) / nodes.length / intervals;
  const [exporters, helpers] = [listExporters(), listHelpers()];
  return {
    name,
    intervals,
    exporterCpuMs: averageSince(exporterBeforeMs, exporters),
    helperCpuMs: averageSince(helperBeforeMs, helpers),
    // A command of the exporter and the subreaper are no lasting part of either.
    exporterMemoryMb: Math.max(
      ...exporters.map((pids) => readMemoryMb(pids.slice(0, 1))),
    ),
    helperMemoryMb: Math.max(...helpers.map((pids) => readMemoryMb(pids.slice(1)))),
    predictionCount: predictionCount / nodes.length,
    loads,
    scrapes,
  };
}

const readMemoryMb = (pids: readonly number[]): number =>
  (sum(pids.map((pid) => readResidentMemoryKib(pid) || 0)) * 1024) / 1e6;
