import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { program } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { signal } from '../lab/processes.ts';
import { startServices, startStatus, statusProcesses } from '../lab/services.ts';

// Without an exporter that runs, as a monitoring system or a playbook asks.

let lab: Lab;
const disk = () => join(lab.folder, 'node3', 'state');
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  await lab.node(3).stop();
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', disk()]);
  await lab.node(3).start();
  await startServices(lab);
  await Promise.all(lab.nodes.map(({ nodeid }) => startStatus(lab, nodeid)));
});
afterAll(async () => {
  execFileSync('umount', ['--lazy', disk()]);
  await lab.down();
});

const run = async (nodeid: number, command: string) =>
  (await lab.exec(nodeid, 'bash', ['-c', command])).stdout;

/** What a node answers in the end, and each time within five seconds. */
async function expectOn(nodeid: number, status: number, title: RegExp) {
  const ask = async (command: string) => {
    const start = performance.now();
    const answer = await lab.exec(nodeid, program, [command]);
    expect(performance.now() - start).toBeLessThan(5_000);
    return `${answer.code} ${answer.stdout}`;
  };
  await expect
    .poll(() => ask('check'))
    .toMatch(new RegExp(`^${status} \\w+ - ${title.source}`));
}

test('check says what is wrong, within five seconds', async () => {
  await expectOn(1, 0, /node\d sees no problems/);
  expect((await lab.exec(1, program, ['doctor'])).stdout).toContain(
    'Pacemaker answers',
  );

  await run(1, 'for node in node2 node3; do crm_resource --ban -r vip -N $node; done');
  await expectOn(1, 1, /web cannot fail over/);
  await expectOn(2, 0, /node\d sees no problems/);
  await run(1, 'crm_resource --clear -r vip');

  for (const pid of statusProcesses(lab, 2)) signal(pid, 'SIGKILL');
  await run(2, 'rm -r /run/corosync-exporter');
  await expectOn(2, 3, /Pacemaker is not watched/);
  await startStatus(lab, 2);
  await expectOn(2, 0, /node\d sees no problems/);

  await run(3, `head -c 70000 /dev/zero >${disk()}/full`);
  await expectOn(3, 1, /node3 cannot write to disk/);
  await run(3, `rm ${disk()}/full`);
  await expectOn(3, 0, /node\d sees no problems/);

  lab.node(3).freeze();
  await expectOn(3, 2, /Corosync on .* does not answer/);
  await expectOn(1, 1, /node3 is missing/);
  lab.node(3).thaw();
  await expectOn(1, 0, /node\d sees no problems/);

  await lab.node(3).kill();
  await expectOn(3, 2, /Corosync on .* does not answer/);
  await lab.node(2).kill();
  await expectOn(1, 2, /node1 has no quorum/);
});
