import { Machine } from './machine.ts';
import { run, step } from './steps.ts';
import type { Suite } from './systems.ts';

/** The machines node1 and node2 of a Pacemaker cluster. */
export type Cluster = readonly [Machine, Machine];

/** The corosync.conf of both nodes. */
export const COROSYNC_CONF = `totem {
  version: 2
  cluster_name: lab
}
quorum {
  provider: corosync_votequorum
  two_node: 1
}
logging {
  to_syslog: yes
}
nodelist {
${[1, 2].map((id) => `  node {\n    nodeid: ${id}\n    name: node${id}\n    ring0_addr: 10.0.0.${id}\n  }`).join('\n')}
}
`;

/** Runs a test on a new cluster that has the resource "web" and no exporter. */
export async function withCluster(
  suite: Suite,
  test: (cluster: Cluster) => Promise<void>,
): Promise<void> {
  const cluster = [new Machine(suite, 'full'), new Machine(suite, 'full')] as const;
  try {
    for (const [index, node] of cluster.entries()) {
      node.write('/etc/corosync/corosync.conf', COROSYNC_CONF);
      node.write('/etc/hosts', '127.0.0.1 localhost\n10.0.0.1 node1\n10.0.0.2 node2\n');
      run('systemctl', `--root=${node.root}`, 'disable', 'corosync', 'pacemaker');
      await node.boot();
      node.joinNetwork(cluster[0], index + 1);
    }
    for (const node of cluster) node.sh('systemctl start pacemaker');
    await createResource(cluster[0]);
    await test(cluster);
  } finally {
    for (const node of cluster) await node.destroy();
  }
}

/** Disables fencing, and starts the resource "web". */
export async function createResource(machine: Machine): Promise<void> {
  const operations =
    '<operations><op id="check" name="monitor" interval="2s"/></operations>';
  const web = `<primitive id="web" class="ocf" provider="pacemaker" type="Dummy">${operations}</primitive>`;
  await step('Pacemaker runs a resource', () => {
    machine.sh('crm_attribute --name stonith-enabled --update false');
    machine.sh(
      `cibadmin --modify --allow-create --scope resources --xml-text '${web}'`,
    );
    return machine.sh('crm_mon --one-shot').includes('Started');
  });
}

/** Whether each exporter reads Pacemaker, and sees quorum and the other exporter. */
export function exchangesReports(cluster: Cluster): boolean {
  return cluster.every((node) => {
    const metrics = node.get('/metrics');
    return [
      /^pacemaker_up 1$/m,
      /^corosync_quorum_quorate 1$/m,
      /(^corosync_cpg_group_members\{group="corosync-exporter",.*\} 1\n){2}/m,
    ].every((pattern) => pattern.test(metrics));
  });
}

/** Kills Corosync on a node. `systemctl start pacemaker` brings the node back. */
export function crashCorosync(node: Machine): void {
  node.sh('systemctl stop pacemaker; systemctl kill --signal=KILL corosync');
}

/**
 * Cuts the power of node2, and boots it after node1 has fenced it. Fencing is enabled only for
 * that time. `systemctl start pacemaker` brings the node back into the cluster.
 */
export async function fenceNode2([one, two]: Cluster): Promise<void> {
  for (const node of [one, two])
    node.copy('test/lab/fence-device', '/usr/sbin/fence_legacy');
  const target = '<nvpair id="target" name="pcmk_host_list" value="node2"/>';
  const device = `<primitive id="device" class="stonith" type="fence_legacy"><instance_attributes id="targets">${target}</instance_attributes></primitive>`;
  one.sh('crm_attribute --name stonith-enabled --update true');
  one.sh(`cibadmin --create --scope resources --xml-text '${device}'`);
  await step('the fence device runs', () =>
    one.sh('crm_resource --locate --resource device').includes('is running on'),
  );
  await two.kill();
  await step('node1 fences node2', () =>
    one.sh('crm_mon --one-shot').includes('OFFLINE: [ node2 ]'),
  );
  one.sh('crm_attribute --name stonith-enabled --update false');
  await two.boot();
  two.joinNetwork(one, 2);
}
