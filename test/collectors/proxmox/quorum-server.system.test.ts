// @module-tag soak/pacemaker

import { readFileSync } from 'node:fs';
import { afterEach, expect, test } from 'vitest';
import { createOptionsWithStateDir, Exporter } from '../../lab/exporter.ts';
import { Lab } from '../../lab/lab.ts';
import { runMayRebootOnNode } from '../../lab/may-reboot.ts';
import { MONITORING_ADDRESS } from '../../lab/network.ts';
import { HaManager } from '../../lab/proxmox.ts';
import {
  addExternalQdevice,
  startExternalQnetd,
  startQdevice,
  startQnetd,
} from '../../lab/qdevice.ts';

let lab: Lab;
afterEach(() => lab?.down());

const ask = (nodeid: number) => runMayRebootOnNode(lab, nodeid, '--dry-run');
const APPROVAL = /^0 node\d may reboot/;

async function startClients(): Promise<void> {
  for (const { nodeid } of lab.nodes) startQdevice(lab, nodeid);
  await Exporter.startOnAllNodes(lab, createOptionsWithStateDir);
}

test('the node of a guest that has the MAC address of the quorum server is refused', async () => {
  lab = await Lab.up({ nodes: 2, configure: addExternalQdevice });
  await startExternalQnetd(lab);
  const pve = new HaManager(lab);
  pve.unmanagedGuests['vm:200'] = 'node1';
  Object.assign(pve.conditions, { 101: 'running', 102: 'running', 200: 'running' });
  pve.write('corosync.conf', readFileSync(lab.node(1).configFile, 'utf8'));
  const setMacAddress = (address: string) =>
    pve.write(
      'nodes/node1/qemu-server/200.conf',
      `net0: virtio=${address.toUpperCase()},bridge=vmbr0\n`,
    );
  setMacAddress('bc:24:11:00:00:01');
  await startClients();
  await expect.poll(() => ask(1)).toMatch(APPROVAL);
  expect(await ask(1)).not.toContain('quorum server');

  const { stdout } = await lab.exec(1, 'ip', [
    '-json',
    'neighbor',
    'show',
    MONITORING_ADDRESS,
  ]);
  setMacAddress(JSON.parse(stdout)[0].lladdr);
  await expect
    .poll(() => ask(1))
    .toMatch(/^1 .*quorum server is a guest on node1: the guest vm:200/);
  await expect.poll(() => ask(2)).toMatch(APPROVAL);
});

test('a node that runs the quorum server on an address outside corosync.conf is refused', async () => {
  const address = '10.10.0.100';
  lab = await Lab.up({
    nodes: 2,
    configure: (text) => addExternalQdevice(text).replace(MONITORING_ADDRESS, address),
  });
  await lab.exec(1, 'ip', ['address', 'add', `${address}/24`, 'dev', 'link0']);
  await startQnetd(lab, 1);
  await startClients();
  await expect.poll(() => ask(2)).toMatch(APPROVAL);
  await expect
    .poll(() => ask(1))
    .toMatch(/^1 .*The server of the quorum device runs on that node/);
});
