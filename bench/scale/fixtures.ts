import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { readProcFile } from '../../test/lab/processes.ts';

/** Returns `count` consecutive integers, starting at `first`. */
export const listIntegers = (count: number, first = 0): number[] =>
  Array.from({ length: count }, (_, i) => first + i);

/** Replaces a file atomically, and creates its directory. An object is written as JSON. */
export function replaceFile(path: string, content: string | Buffer | object): void {
  mkdirSync(dirname(path), { recursive: true });
  const isRaw = typeof content === 'string' || Buffer.isBuffer(content);
  writeFileSync(`${path}.tmp`, isRaw ? content : JSON.stringify(content));
  renameSync(`${path}.tmp`, path);
}

/** Returns the current (`VmRSS`) or the highest (`VmHWM`) resident memory of a process, in MB. */
export function readMemoryMb(pid: number | undefined, key: 'VmRSS' | 'VmHWM'): number {
  const [, kib] =
    new RegExp(`${key}:\\s*(\\d+)`).exec(readProcFile(`/proc/${pid}/status`)) ?? [];
  return Math.round((Number(kib) * 1024) / 1e6);
}
