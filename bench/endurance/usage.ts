import { readdirSync } from 'node:fs';
import { readProcessStat, readResidentMemoryKib } from '../../test/lab/processes.ts';
import { listPacemakerHelperPids } from '../../test/lab/services.ts';
import { getQuantile } from '../measure.ts';
import type { EnduranceCluster } from './cluster.ts';

/** What the exporter and the helper of a node hold between two faults. */
export interface ResourceUsage {
  readonly memoryMb: number;
  readonly helperMemoryMb: number;
  readonly fileDescriptors: number;
  readonly threads: number;
  readonly sharedMemoryFiles: number;
}

/** The growth that is not a leak. Resident memory varies with garbage collection. */
const TOLERANCES: ResourceUsage = {
  memoryMb: 5,
  helperMemoryMb: 2,
  fileDescriptors: 0,
  threads: 0,
  sharedMemoryFiles: 0,
};

export function readResourceUsage(
  cluster: EnduranceCluster,
  node: number,
): ResourceUsage {
  const { lab } = cluster;
  const exporter = cluster.getExporter(node);
  const { pid } = exporter.process;
  const readStart = (each: number): number =>
    Number(readProcessStat(each)?.started ?? Infinity);
  const [helperPid] = listPacemakerHelperPids(lab, node).sort(
    (a, b) => readStart(a) - readStart(b),
  );
  const ipcFilePrefix = `qb-${lab.node(node).pid}-${pid}-`;
  return {
    memoryMb: readMemoryMb(pid),
    helperMemoryMb: readMemoryMb(helperPid),
    fileDescriptors: exporter.openFileCount,
    threads: readdirSync(`/proc/${pid}/task`).length,
    sharedMemoryFiles: readdirSync(`/proc/${pid}/root/dev/shm`).filter((name) =>
      name.startsWith(ipcFilePrefix),
    ).length,
  };
}

/** Compares the medians of the second and the last third of a run. In the first, the heap still grows. */
export function findLeaks(samples: readonly ResourceUsage[]): string[] {
  const third = Math.ceil(samples.length / 3);
  return (Object.keys(TOLERANCES) as (keyof ResourceUsage)[]).flatMap((name) => {
    const values = samples.map((sample) => sample[name]);
    const before = getQuantile(values.slice(-2 * third, -third), 0.5);
    const after = getQuantile(values.slice(-third), 0.5);
    return after - before <= TOLERANCES[name]
      ? []
      : [`Leak: ${name} rose from ${before} to ${after}.`];
  });
}

const readMemoryMb = (pid: number | undefined): number =>
  Math.round((readResidentMemoryKib(pid) * 1024) / 1e5) / 10;
