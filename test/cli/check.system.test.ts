// @module-tag soak/timing

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EXPORTER_PATH } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { sendSignal } from '../lab/processes.ts';
import {
  listPacemakerHelperPids,
  PREDICTION_TIMEOUT_MS,
  startPacemakerHelper,
  startPacemakerWithResources,
} from '../lab/services.ts';

// No exporter runs in these tests, so the commands evaluate the cluster themselves.

let lab: Lab;
const disk = () => join(lab.directory, 'node3', 'state');
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  await lab.node(3).stop();
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', disk()]);
  await lab.node(3).start();
  await startPacemakerWithResources(lab);
  await Promise.all(lab.nodes.map(({ nodeid }) => startPacemakerHelper(lab, nodeid)));
});
afterAll(async () => {
  execFileSync('umount', ['--lazy', disk()]);
  await lab.down();
});

const run = async (nodeid: number, command: string) =>
  (await lab.exec(nodeid, 'bash', ['-c', command])).stdout;

const runCommand = (nodeid: number, ...args: string[]) =>
  lab.exec(nodeid, 'env', [
    `STATE_DIRECTORY=${lab.node(nodeid).stateDir}`,
    EXPORTER_PATH,
    ...args,
  ]);

/** Waits until `check` on a node has this status and first line. Each run must take under 5 s. */
async function expectOn(nodeid: number, status: number, title: RegExp) {
  const ask = async (command: string) => {
    const start = performance.now();
    const answer = await runCommand(nodeid, command);
    expect(performance.now() - start).toBeLessThan(5_000);
    return `${answer.code} ${answer.stdout}`;
  };
  await expect
    .poll(() => ask('check'), { timeout: PREDICTION_TIMEOUT_MS })
    .toMatch(
      new RegExp(
        `^${status} \\w+ - .*${title.source}.* \\(evaluated without the service\\) \\|`,
      ),
    );
}

test('check reports each fault within five seconds', async () => {
  await expectOn(1, 0, /no firing alerts/);
  expect((await runCommand(1, 'doctor')).stdout).toContain('Pacemaker is responding');

  await run(1, 'for node in node2 node3; do crm_resource --ban -r vip -N $node; done');
  await expectOn(1, 1, /PacemakerFailoverNotReady/);
  await expectOn(2, 0, /no firing alerts/);
  await run(1, 'crm_resource --clear -r vip');

  for (const pid of listPacemakerHelperPids(lab, 2)) sendSignal(pid, 'SIGKILL');
  await run(2, 'rm -r /run/corosync-exporter');
  await expectOn(2, 3, /CorosyncExporterHelperMissing/);
  await startPacemakerHelper(lab, 2);
  await expectOn(2, 0, /no firing alerts/);

  await run(3, `head -c 70000 /dev/zero >${disk()}/full`);
  await expectOn(3, 1, /CorosyncCannotWrite/);
  await run(3, `rm ${disk()}/full`);
  await expectOn(3, 0, /no firing alerts/);

  lab.node(3).freeze();
  await expectOn(3, 2, /CorosyncDown/);
  await expectOn(1, 1, /node3 .*CorosyncNodeMissing/);
  lab.node(3).thaw();
  await expectOn(1, 0, /no firing alerts/);

  await lab.node(3).kill();
  await expectOn(3, 2, /CorosyncDown/);
  await lab.node(2).kill();
  await expectOn(1, 2, /CorosyncNodeWithoutQuorum/);
});
