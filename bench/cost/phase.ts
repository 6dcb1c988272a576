import { setTimeout as sleep } from 'node:timers/promises';
import type { CorosyncNode } from '../../test/lab/corosync-node.ts';
import { listNamespaceProcesses } from '../../test/lab/network.ts';
import { readProcessStat, readResidentMemoryKib } from '../../test/lab/processes.ts';
import { readSentBytes } from '../../test/lab/traffic.ts';
import { readThreadCpuMs, readTotalCpuMs, sum } from '../cpu-time.ts';
import type { PacedScrape } from '../scraping.ts';
import type { Contender } from './contenders.ts';

/** What an average node has used in an average scrape interval. */
export interface Phase {
  /** With all threads, and the commands that the exporter has run. */
  readonly exporterCpuMs: number;
  /** With crm_mon, and the commands that the helper has run. */
  readonly helperCpuMs: number;
  /** The main threads of Corosync and Pacemaker's daemons, which serve the clients. */
  readonly daemonCpuMs: number;
  /** How much the daemons' CPU time differed between the intervals. */
  readonly daemonRangeMs: number;
  readonly sentBytes: number;
  /** The resident memory at the end, on the node that has the most. */
  readonly exporterMemoryMb: number;
  readonly helperMemoryMb: number;
  readonly scrapes: readonly PacedScrape[];
}

/** Measures nodes for a number of scrape intervals. Throws if a scrape fails. */
export async function measurePhase(
  nodes: readonly CorosyncNode[],
  contender: Contender | undefined,
  intervals: number,
  intervalMs: number,
): Promise<Phase> {
  const listExporter = ({ nodeid }: CorosyncNode): number[] =>
    contender ? [contender.getExporterPid(nodeid)] : [];
  const listHelpers = ({ nodeid }: CorosyncNode): number[] =>
    contender?.listHelperPids(nodeid) ?? [];
  const subreapers = nodes.flatMap(
    ({ nodeid }) => contender?.getSubreaperPid?.(nodeid) ?? [],
  );
  const readTotals = () => ({
    exporter: readTotalCpuMs(nodes.flatMap(listExporter)),
    helper: readTotalCpuMs([...nodes.flatMap(listHelpers), ...subreapers]),
    bytes: readSentBytes({ nodes }),
  });
  const daemonPids = nodes.flatMap(listDaemonPids);
  const readDaemonCpuMs = (): number =>
    sum(daemonPids.map((pid) => readThreadCpuMs(pid, pid)));

  const start = performance.now();
  const earlierScrapeCount = contender?.scrapes.length;
  const before = readTotals();
  const daemonSamplesMs: number[] = [];
  for (let i = 1; i <= intervals; i += 1) {
    const daemonsBefore = readDaemonCpuMs();
    await sleep(start + i * intervalMs - performance.now());
    daemonSamplesMs.push((readDaemonCpuMs() - daemonsBefore) / nodes.length);
  }
  const after = readTotals();

  const scrapes = (contender?.scrapes.slice(earlierScrapeCount) ?? []).filter(
    ({ host }) => nodes.some(({ name }) => name === host),
  );
  if (scrapes.some(({ body }) => body === undefined))
    throw new Error('A scrape failed');
  const average = (key: keyof typeof before): number =>
    (after[key] - before[key]) / nodes.length / intervals;
  return {
    exporterCpuMs: average('exporter'),
    helperCpuMs: average('helper'),
    daemonCpuMs: sum(daemonSamplesMs) / intervals,
    daemonRangeMs: Math.max(...daemonSamplesMs) - Math.min(...daemonSamplesMs),
    sentBytes: average('bytes'),
    exporterMemoryMb: Math.max(...nodes.map(listExporter).map(readMemoryMb)),
    helperMemoryMb: Math.max(...nodes.map(listHelpers).map(readMemoryMb)),
    scrapes,
  };
}

/** The kernel shortens command names to 15 characters. pacemaker-status is our helper. */
const listDaemonPids = ({ namespace }: CorosyncNode): number[] =>
  listNamespaceProcesses(namespace).filter((pid) =>
    /^(corosync$|pacemaker(?!-statu))/.test(readProcessStat(pid)?.command ?? ''),
  );

const readMemoryMb = (pids: readonly number[]): number =>
  (sum(pids.map((pid) => readResidentMemoryKib(pid) || 0)) * 1024) / 1e6;
