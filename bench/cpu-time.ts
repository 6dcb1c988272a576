import { readdirSync } from 'node:fs';
import { readProcFile } from '../test/lab/processes.ts';

/** The resolution of the times in /proc/PID/stat. */
const CLOCK_TICK_MS = 10;

/** Returns the CPU time of a thread. It uses schedstat, as a scrape needs less than a clock tick. */
export const readThreadCpuMs = (pid: number, threadId: number | string): number =>
  Number(readProcFile(`/proc/${pid}/task/${threadId}/schedstat`).split(' ')[0]) / 1e6;

/** Returns the CPU time of all threads of a process. Throws if the process has exited. */
export const readProcessCpuMs = (pid: number): number =>
  sum(readdirSync(`/proc/${pid}/task`).map((id) => readThreadCpuMs(pid, id)));

/** Returns the CPU time of processes, including the commands that they have run. */
export function readTotalCpuMs(pids: readonly number[]): number {
  let totalMs = 0;
  for (const pid of pids) {
    try {
      totalMs += readProcessCpuMs(pid) + (readExitedChildrenCpuMs(pid) || 0);
    } catch {
      // A command has just exited, and now counts for its parent.
    }
  }
  return totalMs;
}

/** Returns the PID of a running process, and then those of its descendants. */
export function listProcessTree(pid: number | undefined): number[] {
  if (pid === undefined) return [];
  try {
    const children = readdirSync(`/proc/${pid}/task`).flatMap(
      (id) => readProcFile(`/proc/${pid}/task/${id}/children`).match(/\d+/g) ?? [],
    );
    return [pid, ...children.map(Number).flatMap(listProcessTree)];
  } catch {
    // The process has exited.
    return [];
  }
}

/** Returns the CPU time of the children that a process has waited for. */
export function readExitedChildrenCpuMs(pid: number): number {
  const stat = readProcFile(`/proc/${pid}/stat`);
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [cutime, cstime] = [Number(fields[13]), Number(fields[14])];
  return CLOCK_TICK_MS * (cutime + cstime);
}

export const sum = (values: readonly number[]): number =>
  values.reduce((a, b) => a + b, 0);
