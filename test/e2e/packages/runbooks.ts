import { deepStrictEqual, notStrictEqual, strictEqual } from 'node:assert/strict';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { listCommands, readManualSection } from '../../support/manual.ts';
import { type Cluster, COROSYNC_CONF, createResource } from './cluster.ts';
import { Machine } from './machine.ts';
import { assertMatch, run, step } from './steps.ts';

const DEVICE = 'device {\nmodel: net\nvotes: 1\nnet {\nhost: 10.0.0.3\ntls: off\n}\n}';
/** Corosync, and the units that stop with it. */
const UNITS = ['corosync', 'corosync-qdevice', 'sbd', 'dlm', 'pacemaker'];
/** Keeps the dependencies of a unit whose daemon needs a watchdog or a kernel module. */
const IDLE_DAEMON =
  '[Service]\nType=simple\nPIDFile=\nExecStartPre=\nExecStart=\nExecStart=sleep infinity\n';

/** Follows the runbooks that stop Corosync, on two Pacemaker nodes with a quorum device. */
export async function testRunbooks(): Promise<void> {
  console.log('The runbooks, on two nodes with a quorum device');
  const machines: Machine[] = [];
  try {
    for (const number of [1, 2, 3]) {
      const machine = new Machine('trixie', 'qdevice');
      machines.push(machine);
      configure(machine);
      await machine.boot();
      machine.joinNetwork(machines[0] as Machine, number);
    }
    const [one, two] = machines as [Machine, Machine];
    for (const node of [one, two])
      node.sh('systemctl start corosync-qdevice dlm pacemaker');
    await createResource(one);
    await expectComplete('at first', [one, two]);
    await checkWithoutDeviceVote([one, two]);
    const [withoutSbd = '', withSbd = ''] =
      readManualSection('Restart Corosync').split('With sbd');
    for (const runbook of [withoutSbd, withSbd + readManualSection('Start Corosync')]) {
      await restartCorosync(runbook, [one, two]);
      await restartCorosync(runbook, [two, one]);
    }
    follow(readManualSection('Stop the whole cluster'), [one, two]);
    await expectComplete('after a stop of the whole cluster', [one, two]);
  } finally {
    for (const machine of machines) {
      await machine.kill();
      await machine.destroy();
    }
  }
}

function configure(machine: Machine): void {
  machine.write(
    '/etc/corosync/corosync.conf',
    COROSYNC_CONF.replace('two_node: 1', DEVICE),
  );
  // Any Pacemaker on the host may kill a process called sbd, to reset its node.
  rmSync(join(machine.root, '/usr/sbin/sbd'));
  machine.write('/etc/default/sbd', 'SBD_SYNC_RESOURCE_STARTUP=no\n');
  for (const unit of ['sbd', 'dlm']) {
    const directory = `/etc/systemd/system/${unit}.service.d`;
    mkdirSync(join(machine.root, directory));
    machine.write(`${directory}/idle.conf`, IDLE_DAEMON);
  }
  run(
    'systemctl',
    `--root=${machine.root}`,
    'disable',
    'corosync',
    'pacemaker',
    'dlm',
    'sbd_remote',
  );
}

/** Runs the systemctl commands of a runbook, except those for Proxmox VE, each on all given nodes. */
function follow(runbook: string, nodes: readonly Machine[]): void {
  for (const command of listCommands(runbook, /^systemctl (re)?(start|stop) (?!pve-)/))
    for (const node of nodes) node.sh(command);
}

/** The check of "Restart Corosync", on a node that remains. */
function canSpareVote(node: Machine): boolean {
  const status = node.sh('corosync-quorumtool -s');
  const [, total, quorum] = /Total votes: +(\d+)\s+Quorum: +(\d+)/.exec(status) ?? [];
  return Number(total) - 1 >= Number(quorum);
}

const expectComplete = (when: string, cluster: Cluster): Promise<void> =>
  step(`all units run, and the device votes for both nodes, ${when}`, () => {
    for (const node of cluster) {
      for (const unit of UNITS) node.sh(`systemctl is-active ${unit}`);
      assertMatch(node.sh('corosync-quorumtool -s'), /Total votes: +3/);
      assertMatch(node.sh('crm_mon --one-shot'), /Online: \[ node1 node2 \].*Started/s);
    }
  });

async function checkWithoutDeviceVote(cluster: Cluster): Promise<void> {
  cluster[0].sh('systemctl stop corosync-qdevice');
  await step('only the node that lacks the vote of the device fails the check', () =>
    deepStrictEqual(cluster.map(canSpareVote), [false, true]),
  );
  cluster[0].sh('systemctl start corosync-qdevice');
}

async function restartCorosync(runbook: string, [node, other]: Cluster): Promise<void> {
  const countQuorumLosses = (): number =>
    other
      .sh('journalctl -u pacemaker -u corosync')
      .split(/Quorum lost|non-primary component/).length - 1;
  await step('the other node can spare a vote', () => canSpareVote(other));
  const [losses, pid] = [countQuorumLosses(), node.sh('pidof corosync')];
  follow(runbook, [node]);
  await expectComplete('after a restart', [node, other]);
  notStrictEqual(node.sh('pidof corosync'), pid);
  strictEqual(countQuorumLosses(), losses, 'The other node has lost quorum');
}
