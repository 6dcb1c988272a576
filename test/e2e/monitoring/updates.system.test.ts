import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { Lab } from '../../lab/lab.ts';
import { collected, run } from '../../lab/processes.ts';
import { Nodes } from './nodes.ts';

/** Milliseconds. On a busy machine, three reboots take more than five minutes. */
const LIMIT = 1_800_000;

let lab: Lab;
let nodes: Nodes;
beforeAll(async () => {
  execFileSync('bash', ['test/setup', 'ansible-core', 'openssh-server', 'sudo']);
  lab = await Lab.up({ nodes: 3 });
  nodes = await Nodes.start(lab);
});
afterAll(() => lab?.down());

/**
 * Runs the playbook on these nodes. It asks more often than ours, and waits for as long,
 * but for the task that is meant to fail.
 */
async function update(names: readonly string[], hopeless = '') {
  const playbook = join(lab.folder, 'update-cluster.yml');
  const plays = parse(readFileSync('config/update-cluster.yml', 'utf8'));
  for (const task of plays.at(-1).tasks) {
    if (task.retries) [task.delay, task.retries] = [2, 5 * task.retries];
    if (task.register === hopeless) task.retries = 3;
    if (task.reboot)
      task.reboot.reboot_timeout = `{{ 15 if inventory_hostname == '${nodes.broken}' else 300 }}`;
  }
  writeFileSync(playbook, stringify(plays));
  // The nodes share the packages of this machine.
  const args = [`--inventory=${names.join()},`, '--skip-tags=packages', playbook];
  const env = { ...process.env, ...nodes.ansible };
  const command = process.env.ANSIBLE_PLAYBOOK ?? 'ansible-playbook';
  return run(lab.spawnOutside(command, args, { ...collected, env }), LIMIT);
}

/** Waits until it runs there. While the nodes join, Pacemaker can lose a change. */
async function create(resource: string, constraint: string, node: string) {
  const id = /(?<=id=")[^"]+/.exec(resource)?.[0] ?? '';
  // At once, or it could start elsewhere.
  const xml = `<configuration><resources>${resource}</resources><constraints>${constraint}</constraints></configuration>`;
  const isThere = async () => {
    await lab.exec(1, 'cibadmin', ['--modify', '--allow-create', '--xml-text', xml]);
    return placeOf(id);
  };
  await expect.poll(isThere, { timeout: 60_000 }).toContain(node);
}
const placeOf = async (resource: string) =>
  (await lab.exec(3, 'crm_resource', ['--locate', '--resource', resource])).stdout;
const standbyOf = async (node: string) =>
  (await lab.exec(3, 'crm_standby', ['--node', node, '-G', '-q'])).stdout;

test('the playbook does not reboot a node with a service that cannot stop, and says which', async () => {
  // Its stop takes two seconds, and may take one.
  await create(
    `<primitive id="stuck" class="ocf" provider="pacemaker" type="Dummy">
      <instance_attributes id="stuck-options"><nvpair id="stuck-sleep" name="op_sleep" value="2"/></instance_attributes>
      <operations><op id="stuck-stop" name="stop" interval="0" timeout="1s"/></operations>
    </primitive>`,
    '<rsc_location id="prefer-node3" rsc="stuck" node="node3" score="100"/>',
    'node3',
  );
  const { code, stdout } = await update(['node3'], 'again');
  expect(stdout).toMatch(/stuck is blocked/);
  expect(code).not.toBe(0);
  expect(nodes.reboots).toEqual([]);

  const enough = '<op id="stuck-stop" timeout="20s"/>';
  await lab.exec(1, 'cibadmin', ['--modify', '--xml-text', enough]);
  await lab.exec(1, 'crm_resource', ['--cleanup', '--resource', 'stuck']);
  await lab.exec(1, 'crm_resource', ['--wait']);
});

test('the playbook touches no node while somebody keeps one in standby', async () => {
  const { code, stdout } = await update(['node3', 'node1']);
  expect(stdout).toContain('node3 is in standby or in maintenance.');
  expect(code).not.toBe(0);
  expect(nodes.reboots).toEqual([]);
  expect(await standbyOf('node3')).toBe('on\n');
  await lab.exec(1, 'crm_standby', ['--node', 'node3', '--delete']);
});

test(
  'the playbook updates one node after the other, and stops when one does not come back',
  async () => {
    await create(
      '<primitive id="pinned" class="ocf" provider="pacemaker" type="Dummy"/>',
      '<rsc_location id="only-node1" rsc="pinned"><rule id="others" score="-INFINITY"><expression id="name" attribute="#uname" operation="ne" value="node1"/></rule></rsc_location>',
      'node1',
    );
    nodes.broken = 'node2';
    // node3 still has its yes.
    const { code, stdout } = await update(['node3', 'node1', 'node2']);
    for (const node of ['node1', 'node3'])
      expect(stdout).toMatch(new RegExp(`^${node} .* unreachable=0 +failed=0 `, 'm'));
    expect(stdout).toMatch(/^fatal: \[node2\].*Timed out waiting for last boot time/m);
    expect(nodes.reboots).toEqual(['node3', 'node1', 'node2']);
    expect(code).not.toBe(0);
    for (const node of ['node1', 'node3']) expect(await standbyOf(node)).toBe('off\n');
    expect(await placeOf('pinned')).toContain('node1');
  },
  LIMIT,
);
