import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished } from 'vitest';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { tempDir } from '../support/temp-dir.ts';

/** An exporter that runs until the end of the test. */
export interface StartedServer {
  readonly process: ChildProcess;
  readLog(): string;
}

/** Starts the demo server, and waits until it listens or has failed to. */
export async function startDemoServer(
  address: string,
  env: NodeJS.ProcessEnv = {},
): Promise<StartedServer> {
  const child = spawn(EXPORTER_PATH, ['--demo', `--web.listen-address=${address}`], {
    env: {
      ...process.env,
      TMPDIR: tempDir,
      ...env,
      NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} ${env.NODE_OPTIONS ?? ''}`,
    },
  });
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.kill();
    await closed;
  });
  let log = '';
  child.stderr.on('data', (text) => (log += text));
  await expect.poll(() => log).toMatch(/Listening|Cannot listen/);
  return { process: child, readLog: () => log };
}
