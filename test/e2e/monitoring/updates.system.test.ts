// @module-tag soak/integrations

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { Lab } from '../../lab/lab.ts';
import { collectOutput, PIPED_SPAWN_OPTIONS } from '../../lab/processes.ts';
import { RebootableNodes } from './rebootable-nodes.ts';

/** On a busy machine, three reboots take more than five minutes. */
const TIMEOUT_MS = 1_800_000;

let lab: Lab;
let nodes: RebootableNodes;
beforeAll(async () => {
  lab = await Lab.up({ nodes: 3 });
  nodes = await RebootableNodes.start(lab);
});
afterAll(() => lab?.down());

/**
 * Runs the shipped playbook on these nodes, with shorter retry delays and the same total
 * timeouts. The task that registers `failingTask` is expected to fail, and gives up early.
 */
async function runPlaybook(names: readonly string[], failingTask = '') {
  const playbook = join(lab.directory, 'update-cluster.yml');
  const plays = parse(readFileSync('config/update-cluster.yml', 'utf8'));
  for (const task of plays.at(-1).tasks) {
    if (task.retries) [task.delay, task.retries] = [2, 5 * task.retries];
    if (task.register === failingTask) task.retries = 3;
    if (task.reboot)
      task.reboot.reboot_timeout = `{{ 15 if inventory_hostname == '${nodes.unbootableNode}' else 300 }}`;
  }
  writeFileSync(playbook, stringify(plays));
  // The nodes share the packages of this machine.
  const args = [`--inventory=${names.join()},`, '--skip-tags=packages', playbook];
  const env = { ...process.env, ...nodes.ansibleEnvironment };
  const command = process.env.ANSIBLE_PLAYBOOK ?? 'ansible-playbook';
  return collectOutput(
    lab.spawnOutside(command, args, { ...PIPED_SPAWN_OPTIONS, env }),
    TIMEOUT_MS,
  );
}

/** Creates a resource and waits until it runs on `node`. Pacemaker can lose a change while nodes join. */
async function createResource(resource: string, constraint: string, node: string) {
  const id = /(?<=id=")[^"]+/.exec(resource)?.[0] ?? '';
  // Both in one update, or the resource could start on another node.
  const xml = `<configuration><resources>${resource}</resources><constraints>${constraint}</constraints></configuration>`;
  const createAndLocate = async () => {
    await lab.exec(1, 'cibadmin', ['--modify', '--allow-create', '--xml-text', xml]);
    return locateResource(id);
  };
  await expect.poll(createAndLocate, { timeout: 60_000 }).toContain(node);
}
const locateResource = async (resource: string) =>
  (await lab.exec(3, 'crm_resource', ['--locate', '--resource', resource])).stdout;
const readStandby = async (node: string) =>
  (await lab.exec(3, 'crm_standby', ['--node', node, '-G', '-q'])).stdout;

test('the playbook stops before the update if a service fails to start on the other nodes', async () => {
  // Only node3 has the directory of the state file, which no simulation can know.
  mkdirSync(join(lab.node(3).runDir, 'shop'));
  await createResource(
    `<primitive id="shop" class="ocf" provider="pacemaker" type="Dummy">
      <instance_attributes id="shop-options"><nvpair id="shop-state" name="state" value="/run/shop/state"/></instance_attributes>
    </primitive>`,
    '<rsc_location id="shop-node3" rsc="shop" node="node3" score="100"/>',
    'node3',
  );
  const { code, stdout } = await runPlaybook(['node3', 'node1']);
  expect(stdout).toMatch(
    /Do not reboot node3. shop is not running on any online node: shop failed on node/,
  );
  expect(stdout).toContain('node3 was not updated');
  expect(code).not.toBe(0);
  expect(nodes.reboots).toEqual([]);

  const [, nextStep = ''] = /Next step: (.*?) {3}#/.exec(stdout) ?? [];
  await lab.exec(3, 'sh', ['-c', nextStep]);
  await expect
    .poll(() => locateResource('shop'), { timeout: 60_000 })
    .toContain('node3');
  await lab.exec(3, 'sh', [
    '-c',
    'crm_resource --resource shop --meta --set-parameter target-role --parameter-value Stopped && crm_resource --wait',
  ]);
});

test('the playbook does not reboot a node with a resource that fails to stop, and names the resource', async () => {
  // The stop operation takes two seconds, and its timeout is one second.
  await createResource(
    `<primitive id="stuck" class="ocf" provider="pacemaker" type="Dummy">
      <instance_attributes id="stuck-options"><nvpair id="stuck-sleep" name="op_sleep" value="2"/></instance_attributes>
      <operations><op id="stuck-stop" name="stop" interval="0" timeout="1s"/></operations>
    </primitive>`,
    '<rsc_location id="prefer-node3" rsc="stuck" node="node3" score="100"/>',
    'node3',
  );
  const { code, stdout } = await runPlaybook(['node3'], 'failover');
  expect(stdout).toMatch(/stuck is blocked/);
  expect(code).not.toBe(0);
  expect(nodes.reboots).toEqual([]);

  const longerTimeout = '<op id="stuck-stop" timeout="20s"/>';
  await lab.exec(1, 'cibadmin', ['--modify', '--xml-text', longerTimeout]);
  await lab.exec(1, 'crm_resource', ['--cleanup', '--resource', 'stuck']);
  await lab.exec(1, 'crm_resource', ['--wait']);
});

test('the playbook touches no node while one is in standby', async () => {
  const { code, stdout } = await runPlaybook(['node3', 'node1']);
  expect(stdout).toContain('node3 is in standby or in maintenance.');
  expect(code).not.toBe(0);
  expect(nodes.reboots).toEqual([]);
  expect(await readStandby('node3')).toBe('on\n');
  await lab.exec(1, 'crm_standby', ['--node', 'node3', '--delete']);
});

test(
  'the playbook updates one node at a time, and stops when a node does not boot',
  async () => {
    await createResource(
      '<primitive id="pinned" class="ocf" provider="pacemaker" type="Dummy"/>',
      '<rsc_location id="only-node1" rsc="pinned"><rule id="others" score="-INFINITY"><expression id="name" attribute="#uname" operation="ne" value="node1"/></rule></rsc_location>',
      'node1',
    );
    nodes.unbootableNode = 'node2';
    // node3 goes first, because it still holds the reboot lock from the first test.
    const { code, stdout } = await runPlaybook(['node3', 'node1', 'node2']);
    for (const node of ['node1', 'node3'])
      expect(stdout).toMatch(new RegExp(`^${node} .* unreachable=0 +failed=0 `, 'm'));
    expect(stdout).toMatch(/^fatal: \[node2\].*Timed out waiting for last boot time/m);
    expect(nodes.reboots).toEqual(['node3', 'node1', 'node2']);
    expect(code).not.toBe(0);
    for (const node of ['node1', 'node3'])
      expect(await readStandby(node)).toBe('off\n');
    expect(await locateResource('pinned')).toContain('node1');
  },
  TIMEOUT_MS,
);
