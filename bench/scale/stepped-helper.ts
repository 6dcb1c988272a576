import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import { currentBuild } from '../../test/lab/releases.ts';
import type { ScaleScenarioRun } from './scenario.ts';

/** Python code that runs a helper, and waits for a line of input instead of ten seconds. */
const STEPPING_PROGRAM = `import sys, time
real_sleep = time.sleep
time.sleep = lambda seconds: real_sleep(seconds) if seconds < 10 else (print(flush=True), sys.stdin.readline() or sys.exit())
del sys.argv[0]
exec(compile(open(sys.argv[0]).read(), sys.argv[0], 'exec'))`;

/**
 * Returns a function that makes the real proxmox-status or drbd-status
 * publish its file once. The helper starts at the first call.
 */
export function createHelperStepFunction(
  run: ScaleScenarioRun,
  name: 'proxmox-status' | 'drbd-status',
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): () => Promise<void> {
  const program = join(dirname(currentBuild.pacemakerHelper), name);
  const start = () => {
    const child = spawn('python3', ['-c', STEPPING_PROGRAM, program, ...args], {
      env: { ...process.env, ...environment },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    run.onEnd(() => child.kill());
    return { child, exited: once(child, 'exit') };
  };
  let helper: ReturnType<typeof start> | undefined;
  return async () => {
    helper?.child.stdin.write('\n');
    helper ??= start();
    await Promise.race([once(helper.child.stdout, 'data'), helper.exited]);
    if (helper.child.exitCode !== null) throw new Error(`${name} has exited`);
  };
}
