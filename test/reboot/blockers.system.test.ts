import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { EXPORTER_PATH, Exporter, getConfigFilePath } from '../lab/exporter.ts';
import { Lab } from '../lab/lab.ts';
import {
  PREDICTION_TIMEOUT_MS,
  startPacemakerHelper,
  startPacemakerWithResources,
} from '../lab/services.ts';

let lab: Lab;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  await startPacemakerWithResources(lab);
  await Promise.all(lab.nodes.map(({ nodeid }) => startPacemakerHelper(lab, nodeid)));
  writeFileSync(getConfigFilePath(lab, 1), 'web.reboot-lock: true\n');
  await Exporter.startOnAllNodes(lab);
});
afterAll(() => lab?.down());

const run = async (nodeid: number, command: string) =>
  (await lab.exec(nodeid, 'bash', ['-c', command])).stdout;
/** Returns the response of node1's exporter to a reboot request for a node. */
async function askReboot(node: string): Promise<string> {
  const body = await run(
    1,
    `curl -s -X POST 'localhost:15405/api/v1/may-reboot?node=${node}'`,
  );
  const { yes, reason } = JSON.parse(body);
  return JSON.stringify({ yes, reason });
}
const pollAnswer = (node: string) =>
  expect.poll(() => askReboot(node), {
    interval: 1_000,
    timeout: PREDICTION_TIMEOUT_MS,
  });
const approval = (node: string) =>
  JSON.stringify({ yes: true, reason: `${node} may reboot.` });

test('the decision follows a ban, a standby, a maintenance and a failed node', async () => {
  // From now on, node2 holds the reboot lock.
  await pollAnswer('node2').toBe(approval('node2'));
  await run(
    1,
    'for node in node2 node3; do crm_resource --ban --resource vip --node $node; done',
  );
  await pollAnswer('node1').toMatch(
    /web cannot fail over: .*banned from node2 and node3/,
  );
  await pollAnswer('node2').toBe(approval('node2'));
  const plugin = await lab.exec(1, EXPORTER_PATH, ['check']);
  expect(plugin).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/^WARNING - .*PacemakerFailoverNotReady/),
  });
  await run(1, 'crm_resource --clear --resource vip');
  await pollAnswer('node2').toBe(approval('node2'));

  await run(1, 'crm_standby --node node3 --update on');
  await pollAnswer('node2').toContain('node3 is in standby');
  await run(1, 'crm_standby --node node3 --delete');
  await pollAnswer('node2').toBe(approval('node2'));

  // Pacemaker would leave web alone there, and start it elsewhere.
  await run(1, 'crm_attribute --node node1 --name maintenance --update true');
  await pollAnswer('node1').toMatch(/Rebooting node1 would run \w+ twice/);
  await run(1, 'crm_attribute --node node1 --name maintenance --delete');
  await pollAnswer('node2').toBe(approval('node2'));

  await lab.node(3).kill();
  await pollAnswer('node2').toContain('node3 is offline');
  expect(await askReboot('node2')).toMatch(/Losing node2 would lose quorum/);
});
