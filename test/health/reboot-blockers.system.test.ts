import { afterAll, beforeAll, expect, test } from 'vitest';
import { Exporter, program } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import { startServices, startStatus } from '../lab/services.ts';

let lab: Lab;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  await startServices(lab);
  await Promise.all(lab.nodes.map(({ nodeid }) => startStatus(lab, nodeid)));
  await Exporter.onAll(lab);
});
afterAll(() => lab?.down());

const run = async (nodeid: number, command: string) =>
  (await lab.exec(nodeid, 'bash', ['-c', command])).stdout;
/** What the page on node1 says about a node. */
const page = (node: string) =>
  run(1, `curl -s 'localhost:15405/api/v1/may-reboot?node=${node}'`);
const yes = (node: string) =>
  JSON.stringify({ yes: true, reason: `The other nodes can do without ${node}.` });

test('the answer follows a ban, a standby and a node that is gone', async () => {
  // From now on, node2 is the one that may reboot.
  await expect.poll(() => page('node2')).toBe(yes('node2'));
  await run(
    1,
    'for node in node2 node3; do crm_resource --ban --resource vip --node $node; done',
  );
  await expect
    .poll(() => page('node1'))
    .toMatch(/cannot fail over: a ban keeps vip away from node2 and node3/);
  await expect.poll(() => page('node2')).toBe(yes('node2'));
  const plugin = await lab.exec(1, program, ['check']);
  expect(plugin).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^WARNING - .* cannot fail over/),
  });
  await run(1, 'crm_resource --clear --resource vip');
  await expect.poll(() => page('node2')).toBe(yes('node2'));

  await run(1, 'crm_standby --node node3 --update on');
  await expect.poll(() => page('node2')).toContain('"node3 is in standby."');
  await run(1, 'crm_standby --node node3 --delete');
  await expect.poll(() => page('node2')).toBe(yes('node2'));

  // Pacemaker would leave web alone there, and start it elsewhere.
  await run(1, 'crm_attribute --node node1 --name maintenance --update true');
  await expect.poll(() => page('node1')).toMatch(/would run twice/);
  await run(1, 'crm_attribute --node node1 --name maintenance --delete');
  await expect.poll(() => page('node2')).toBe(yes('node2'));

  await lab.node(3).kill();
  await expect.poll(() => page('node2')).toContain('node3 is missing. ');
  expect(await page('node2')).toMatch(
    /node2.* must not fail: the cluster would lose quorum/,
  );
});
