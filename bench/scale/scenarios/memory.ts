import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { currentBuild } from '../../../test/lab/releases.ts';
import { listIntegers, readMemoryMb } from '../fixtures.ts';
import type { ScaleScenario } from '../scenario.ts';

const idleScenario: ScaleScenario = {
  id: 'idle-memory',
  title: 'The memory of an idle node',
  method:
    'The resident memory of the exporter after 200 scrapes of three nodes without a resource manager, and of pacemaker-status while it waits for Pacemaker.',
  async measure(run) {
    const directory = run.createNodeDirectory();
    const exporter = await run.startExporter({ directory, nodeCount: 3 });
    for (const _ of listIntegers(200))
      await Promise.all([exporter.fetch('/metrics'), sleep(50)]);
    run.record('exporter (MB)', readMemoryMb(exporter.child.pid, 'VmRSS'));
    // In a network namespace of its own, the helper reaches no Pacemaker.
    const output = join(run.createNodeDirectory(), 'run');
    const helper = spawn('unshare', ['--net', currentBuild.pacemakerHelper, output], {
      stdio: 'ignore',
    });
    const exited = once(helper, 'exit');
    run.onEnd(() => helper.kill() && exited);
    while (!existsSync(join(output, 'questions')) && helper.exitCode === null)
      await sleep(100);
    await sleep(2_000);
    run.record('pacemaker-status (MB)', readMemoryMb(helper.pid, 'VmRSS'));
  },
};

const CLIENT_COUNT = 470;

const stalledClientsScenario: ScaleScenario = {
  id: 'stalled-clients',
  title: `${CLIENT_COUNT} clients that do not read`,
  method: 'Each requests /docs/alerts, without compression or TLS.',
  async measure(run) {
    const directory = run.createNodeDirectory();
    const exporter = await run.startExporter({ directory, nodeCount: 3 });
    await exporter.fetch('/docs/alerts');
    run.record('before (MB)', readMemoryMb(exporter.child.pid, 'VmRSS'));
    for (const _ of listIntegers(CLIENT_COUNT)) {
      const client = connect(exporter.port, '127.0.0.1')
        .pause()
        .on('error', () => {});
      run.onEnd(() => client.destroy());
      await once(client, 'connect');
      client.write('GET /docs/alerts HTTP/1.1\r\nHost: node1\r\n\r\n');
    }
    await sleep(5_000);
    run.record('with the clients (MB)', readMemoryMb(exporter.child.pid, 'VmRSS'));
  },
};

/** The scenarios that measure memory which no large input causes. */
export const memoryScenarios: readonly ScaleScenario[] = [
  idleScenario,
  stalledClientsScenario,
];
