import { execFileSync, type SpawnOptions } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { createOptionsWithStateDir } from './exporter.ts';
import type { Lab } from './lab.ts';
import { pollUntil } from './processes.ts';

const SOURCE = fileURLToPath(new URL('library-faults.c', import.meta.url));

const getFaultPath = (lab: Lab, nodeid: number, call = ''): string =>
  join(lab.directory, `library-faults-${nodeid}`, call);

/** Spawn options for an exporter whose Corosync libraries the other functions here can disturb. */
export function createOptionsWithLibraryFaults(lab: Lab, nodeid: number): SpawnOptions {
  const library = join(lab.directory, 'library-faults.so');
  if (!existsSync(library))
    execFileSync('gcc', ['-shared', '-fPIC', '-o', library, SOURCE]);
  const directory = getFaultPath(lab, nodeid);
  mkdirSync(directory, { recursive: true });
  const { env } = createOptionsWithStateDir(lab, nodeid);
  return { env: { ...env, LD_PRELOAD: library, LIBRARY_FAULTS: directory } };
}

/** Makes a C function return CS_ERR_MESSAGE_ERROR, until the returned function is called. */
export function failCall(lab: Lab, nodeid: number, call: string): () => void {
  writeFileSync(getFaultPath(lab, nodeid, call), '');
  return () => rmSync(getFaultPath(lab, nodeid, call), { force: true });
}

/** Suspends Corosync just before the next request of a C function, and kills it during that call. */
export async function killCorosyncDuringCall(
  lab: Lab,
  nodeid: number,
  call: string,
): Promise<void> {
  const path = getFaultPath(lab, nodeid, call);
  const { pid } = lab.node(nodeid);
  writeFileSync(path, `${pid}`);
  if (!(await pollUntil(() => !existsSync(path), 120_000, 5)))
    throw new Error(`The exporter did not call ${call}`);
  // Nothing shows when the request has been sent.
  await sleep(100);
  process.kill(Number(pid), 'SIGKILL');
  await pollUntil(() => lab.node(nodeid).pid === undefined);
}
