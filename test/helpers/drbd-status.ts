import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, expect, vi } from 'vitest';
import type { ClusterState } from '../../exporter/health/state.ts';
import {
  helperOutputFile,
  procDrbdFile,
  readClusterState,
} from '../collectors/drbd/states.ts';
import { captureLog } from '../support/capture-log.ts';
import { tempDir } from '../support/temp-dir.ts';
import { FAST_LOOP_ARGUMENTS } from './fast-loop.ts';

const TIMEOUT_MS = 20_000;
const bin = join(tempDir, 'bin');
/** The state file of drbd-status. */
export const stateFile = join(tempDir, 'drbd-state');
/** A file to which the fake drbdsetup appends the arguments of each call. */
export const callLog = join(tempDir, 'calls');
mkdirSync(bin);

/** Replaces the fake drbdsetup with a shell script. */
export function setDrbdsetupScript(script: string): void {
  const path = join(bin, 'drbdsetup');
  // The helper may be executing the old script, which cannot be overwritten then.
  writeFileSync(`${path}.new`, `#!/bin/sh\necho "$*" >>${callLog}\n${script}`);
  chmodSync(`${path}.new`, 0o755);
  renameSync(`${path}.new`, path);
}

/**
 * Makes the fake drbdsetup print `resources` for `status`, with one key per line like the
 * real one, and `settings` for `show`.
 */
export const setDrbdsetupOutput = (resources: readonly object[], settings = '') =>
  setDrbdsetupScript(`[ "$1" = status ] || exec cat <<'END'
${settings}
END
cat <<'END'
${JSON.stringify(resources, undefined, 2).replaceAll(/,$/gm, ', ')}

END`);

/** An environment in which the fake drbdsetup comes first in the PATH. */
export const env = { PATH: `${bin}:${process.env.PATH}` };
let service: ChildProcess | undefined;

/** Starts or restarts drbd-status, with a short pause between iterations. */
export function startDrbdHelper(): void {
  stopDrbdHelper();
  const args = [
    ...FAST_LOOP_ARGUMENTS,
    'helpers/drbd_status.py',
    tempDir,
    stateFile,
    procDrbdFile,
  ];
  service = spawn('python3', args, { env, stdio: ['ignore', 'inherit', 'pipe'] });
  service.stderr?.on('data', captureLog);
}

/** Stops drbd-status, if it is running. Resolves when it has exited. */
export async function stopDrbdHelper(): Promise<void> {
  const exited = service?.kill() && once(service, 'exit');
  service = undefined;
  await exited;
}
afterAll(stopDrbdHelper);
afterEach(() => {
  for (const each of [helperOutputFile, stateFile, callLog])
    rmSync(each, { force: true });
});

/** Waits until drbd-status has read DRBD again, and returns the cluster state. */
export async function waitForNextState(
  options?: Parameters<typeof readClusterState>[0],
): Promise<ClusterState> {
  // The first file can come from an iteration that began before the last change.
  for (const _ of [1, 2]) {
    rmSync(helperOutputFile, { force: true });
    await expect
      .poll(() => existsSync(helperOutputFile), { timeout: TIMEOUT_MS })
      .toBe(true);
  }
  // A read that overlaps a write finds no status, so the read that succeeded is the result.
  return vi.waitUntil(() => {
    const state = readClusterState(options);
    return state.drbd.status !== undefined && state;
  }, TIMEOUT_MS);
}
