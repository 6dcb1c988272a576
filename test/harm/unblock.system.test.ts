// @module-tag soak/pacemaker

import { afterAll, expect, test } from 'vitest';
import { bootNodes, cutPower, startClusterStack } from '../lab/cluster-stack.ts';
import { Lab } from '../lab/lab.ts';

let lab: Lab;
afterAll(() => lab?.down());

test('pcs quorum unblock gives the survivor of two nodes quorum, and its services start', async () => {
  lab = await Lab.up({
    nodes: 2,
    configure: (text) => text.replace('corosync_votequorum', '$&\n  two_node: 1'),
  });
  const stack = await startClusterStack(lab, { pacemaker: true });
  await cutPower(stack, 1, 2);
  await bootNodes(stack, 1);
  const [exporter] = stack.exporters;
  await exporter?.scrapeUntil(
    ({ value }) => value('corosync_votequorum_wait_for_all_status') === 1,
  );
  const run = (command: string) => lab.exec(1, 'sh', ['-c', command]);
  const readStatus = async () => (await run('crm_mon --one-shot')).stdout;
  await expect.poll(readStatus, { interval: 1000 }).toContain('WITHOUT quorum');
  expect(await readStatus()).not.toContain('Started');
  const { pid } = lab.node(1);

  const result = await run('pcs quorum unblock --force');

  expect(lab.node(1).pid, 'the PID of Corosync').toBe(pid);
  expect(result).toMatchObject({ code: 0 });
  await lab.waitForMembership(1, [1]);
  await expect.poll(readStatus, { interval: 1000 }).toMatch(/nginx.*Started node1/);
  await exporter?.scrapeUntil(
    ({ value }) =>
      value('corosync_quorum_quorate') === 1 &&
      value('corosync_votequorum_wait_for_all_status') === 0,
  );
});
