import { type ChildProcess, spawn } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, expect } from 'vitest';
import type { ClusterState } from '../../exporter/health/state.ts';
import { file, proc, stateIn } from '../collectors/drbd/states.ts';
import { tempDir } from '../support/temp-dir.ts';

const bin = join(tempDir, 'bin');
export const memory = join(tempDir, 'memory');
export const calls = join(tempDir, 'calls');
mkdirSync(bin);

/** What drbdsetup does from now on. */
export function answer(script: string): void {
  const path = join(bin, 'drbdsetup');
  writeFileSync(path, `#!/bin/sh\necho "$*" >>${calls}\n${script}`);
  chmodSync(path, 0o755);
}

/** One key a line, as drbdsetup prints it. */
export const print = (resources: readonly object[], settings = '') =>
  answer(`[ "$1" = status ] || exec cat <<'END'
${settings}
END
cat <<'END'
${JSON.stringify(resources, undefined, 2).replaceAll(/,$/gm, ', ')}

END`);

// Instead of ten seconds, it pauses for a moment.
const withoutPause = `import sys, time
pause = time.sleep
time.sleep = lambda seconds: pause(0.02)
del sys.argv[0]
exec(compile(open(sys.argv[0]).read(), sys.argv[0], 'exec'))`;

export const env = { PATH: `${bin}:${process.env.PATH}` };
let service: ChildProcess | undefined;

export function start(): void {
  stop();
  const args = ['-c', withoutPause, 'helpers/drbd_status.py', tempDir, memory, proc];
  service = spawn('python3', args, { env, stdio: ['ignore', 'inherit', 'inherit'] });
}

export function stop(): void {
  service?.kill();
  service = undefined;
}
afterAll(stop);
afterEach(() => {
  for (const each of [file, memory, calls]) rmSync(each, { force: true });
});

/** The cluster after drbd-status has asked again. */
export async function next(
  options?: Parameters<typeof stateIn>[0],
): Promise<ClusterState> {
  // It can be in the middle of a turn.
  for (const _ of [1, 2]) {
    rmSync(file, { force: true });
    await expect.poll(() => existsSync(file), { timeout: 20_000 }).toBe(true);
  }
  await expect.poll(() => typeof stateIn(options).drbd).toBe('object');
  return stateIn(options);
}
