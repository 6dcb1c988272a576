import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { Lab } from '../../lab/lab.ts';
import { assertMatch, step } from './steps.ts';

/** Checks that an exporter on node1 of a lab serves the real cluster, and then stops it. */
export async function testServing(lab: Lab, exporter: ChildProcess): Promise<void> {
  const get = async (path: string) =>
    (await lab.exec(1, 'curl', ['--silent', `localhost:15405${path}`])).stdout;
  try {
    await step('the exporter serves the metrics of a real Corosync', async () =>
      assertMatch(await get('/metrics'), /^corosync_quorum_quorate 1$/m),
    );
    await step('the exporter serves the status page', async () =>
      assertMatch(await get('/'), /<svg.*node1/s),
    );
  } finally {
    if (exporter.kill('SIGTERM')) await once(exporter, 'exit');
  }
  await step('SIGTERM ends the exporter with status 0', () => exporter.exitCode === 0);
}
