import { readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { simulateRecoveryAfterNodeFailure } from '../../exporter/collectors/proxmox/recovery.ts';
import type { ProxmoxState } from '../../exporter/collectors/proxmox/state.ts';
import { file, seconds, started, status } from '../collectors/proxmox/pve.ts';
import {
  buildVmlist,
  configsWithSecrets,
  expectState,
  pid,
  pveDirectory,
  startProxmoxHelper,
  stopProxmoxHelper,
  writePveFiles,
} from './proxmox-status.ts';

test('publishes changes to the disks and replication jobs of a guest', async () => {
  const name = 'nodes/node3/qemu-server/100.conf';
  const proxmox = startProxmoxHelper({
    ...status({ 'vm:100': started('node3') }),
    ...configsWithSecrets,
    [name]: 'scsi0: ceph:vm-1-disk-0',
  });
  await expectState(proxmox).toMatchObject({ guests: [{ restrictions: [] }] });
  writePveFiles({ [name]: 'scsi0: tank:vm-1-disk-0' });
  await expectState(proxmox).toMatchObject({
    guests: [{ restrictions: [{ allowedNodes: [] }] }],
  });
  writePveFiles({ 'replication.cfg': 'local: 100-0\n\ttarget node1\n' });
  await expectState(proxmox).toMatchObject({
    guests: [{ restrictions: [{ allowedNodes: ['node1'] }] }],
  });
});

test('accepts Windows line endings', async () => {
  const texts = {
    ...configsWithSecrets,
    'nodes/node3/qemu-server/100.conf': 'scsi0: ceph:a\n',
  };
  const files = Object.entries(texts).map(([name, text]) => [
    name,
    text?.replaceAll('\n', '\r\n'),
  ]);
  const proxmox = startProxmoxHelper({
    ...status({ 'vm:100': started('node3') }),
    ...Object.fromEntries(files),
  });
  await expectState(proxmox).toMatchObject({ guests: [{ restrictions: [] }] });
});

test('treats the HA manager as alive while its timestamp changes, even if its clock is wrong', async () => {
  const guests = { 'vm:100': started('node3') };
  const proxmox = startProxmoxHelper(status(guests, { timestamp: seconds() - 100 }));
  await expectState(proxmox).toMatchObject({ isManagerActive: false });
  writePveFiles(status(guests, { timestamp: seconds() - 90 }));
  await expectState(proxmox).toMatchObject({ isManagerActive: true });
});

test('has no open file in /etc/pve and no child process between iterations', async () => {
  const proxmox = startProxmoxHelper(status({ 'vm:100': started('node3') }), []);
  await expectState(proxmox).toBeTypeOf('object');
  const open = readdirSync(`/proc/${pid}/fd`).map((fd) =>
    readlinkSync(`/proc/${pid}/fd/${fd}`),
  );
  expect(open.filter((name) => name.startsWith(pveDirectory))).toEqual([]);
  expect(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')).toBe('');
});

test('publishes no stale data after /etc/pve disappears', async () => {
  const proxmox = startProxmoxHelper(status({ 'vm:100': started('node3') }));
  await expectState(proxmox).toBeTypeOf('object');
  rmSync(pveDirectory, { recursive: true });
  await expectState(proxmox).toBe('silent');
  expect(proxmox.last?.guests).toEqual([]);
  stopProxmoxHelper();
  rmSync(file);
  expect(proxmox.read([1, 2, 3])).toBe('absent');
});

/** Lines of .rrd for a node, a storage and a guest. Guest names must not be published. */
const nodeLine = (node: string, time: number) =>
  `pve-node-9.0/${node}:5000:c:${time}:0.1:8:0.02\n`;
const storageLine = (node: string, storage: string, time: number) =>
  `pve-storage-9.0/${node}/${storage}:${time}:1000:500\n`;
const guestLine = (id: number, state: string, time: number, template = 0) =>
  `pve-vm-9.0/${id}:50:secret:${state}:${template}:${time}:2:0.1\n`;

test('publishes guest states and storages only from recent pvestatd reports', async () => {
  // The clock of node2 is wrong.
  const [now, wrong] = [seconds(), 1000];
  const files = {
    ...status({ 'vm:100': started('node1') }),
    ...configsWithSecrets,
    'nodes/node1/qemu-server/100.conf': 'scsi0: ceph:vm-100-disk-0',
    '.vmlist': buildVmlist(
      'node1',
      'node1',
      'node1',
      'node1',
      'node2',
      'node3',
      'node3',
    ),
    '.rrd':
      nodeLine('node1', now) +
      nodeLine('node2', wrong) +
      guestLine(100, 'io-error', now) +
      guestLine(101, 'running', now) +
      guestLine(102, 'running', now, 1) +
      guestLine(103, 'stopped', now) +
      guestLine(104, 'running', wrong).replace('secret', 'secret:secret:0:5:') +
      // node3 has reported this guest, but not itself.
      guestLine(105, 'stopped', now) +
      storageLine('node1', 'ceph', now) +
      storageLine('node2', 'ceph', wrong - 200) +
      storageLine('node2', 'local', wrong),
  };
  const proxmox = startProxmoxHelper(files);
  await expectState(proxmox).toMatchObject({
    guests: [{ id: 'vm:100', running: false, condition: 'io-error' }],
    unmanagedGuestCounts: { node1: 1, node2: 1, node3: 2 },
  });
  const text = readFileSync(file, 'utf8');
  expect(text).toContain('\n==> reached\nnode1 ceph\nnode2 local\n');
  expect(text).toContain('\nvm:102 node1 template\n');
  expect(text).not.toContain('secret');
  const state = proxmox.read([1, 2, 3]) as ProxmoxState;
  expect(simulateRecoveryAfterNodeFailure('node1', state).get('vm:100')?.cause).toMatch(
    /^scsi0 .*ceph.*node2/,
  );
});

test('parses the .rrd format of Proxmox VE 8', async () => {
  const now = seconds();
  const lines = `pve2-node/node1:5000::${now}:0.1\npve2.3-vm/100:0:secret:stopped:0:${now}:2\n`;
  const proxmox = startProxmoxHelper({
    ...status({ 'vm:100': started('node1') }),
    '.vmlist': buildVmlist('node1'),
    '.rrd': lines,
  });
  await expectState(proxmox).toMatchObject({ guests: [{ condition: 'stopped' }] });
});

test('finds the guest that runs the quorum device server, by address or name', async () => {
  const device = (host: string) =>
    `quorum {\n  device {\n    model: net\n    net {\n      host: ${host}\n    }\n  }\n}\n`;
  const files = {
    ...status({}),
    '.vmlist': buildVmlist('node1', 'node2', 'node3'),
    'nodes/node1/qemu-server/100.conf': 'ipconfig0: ip=192.0.2.50/24\n',
    'nodes/node2/qemu-server/101.conf': 'ipconfig0: gw=192.0.2.5,ip=192.0.2.5/24\n',
    'nodes/node3/qemu-server/102.conf': 'name: qnetd\n',
  };
  const proxmox = startProxmoxHelper({
    ...files,
    'corosync.conf': device('192.0.2.5'),
  });
  await expectState(proxmox).toMatchObject({
    qdeviceServer: { guest: 'vm:101', node: 'node2' },
  });
  writePveFiles({ 'corosync.conf': device('qnetd') });
  await expectState(proxmox).toMatchObject({
    qdeviceServer: { guest: 'vm:102', node: 'node3' },
  });
  writePveFiles({ 'corosync.conf': 'totem {\n}\n' });
  await expectState(proxmox).toMatchObject({ qdeviceServer: undefined });
});

test('lists the MAC addresses of the guests that may be running, but only with a quorum device', async () => {
  const now = seconds();
  const proxmox = startProxmoxHelper({
    ...status({}),
    '.vmlist': buildVmlist('node1', 'node2', 'node3'),
    '.rrd': `pve-node-9.0/node3:5000::${now}:0.1\npve-vm-9.0/102:50:guest:stopped:0:${now}:2\n`,
    'corosync.conf':
      'quorum {\n  device {\n    net {\n      host: 192.0.2.5\n    }\n  }\n}\n',
    'nodes/node1/qemu-server/100.conf':
      'net0: virtio=BC:24:11:00:00:01,bridge=vmbr0\nnet1: e1000=BC:24:11:00:00:02\n[old]\nnet0: virtio=BC:24:11:00:00:09\n',
    'nodes/node2/qemu-server/101.conf':
      'net0: name=eth0,ip6=fd:11:22:33:44:55:66:77/64,hwaddr=BC:24:11:00:00:03,type=veth\n',
    'nodes/node3/qemu-server/102.conf': 'net0: virtio=BC:24:11:00:00:01,bridge=vmbr0\n',
  });
  const first = { guest: 'vm:100', node: 'node1' };
  await expectState(proxmox).toHaveProperty(
    'guestsByMacAddress',
    new Map([
      ['bc:24:11:00:00:01', first],
      ['bc:24:11:00:00:02', first],
      ['bc:24:11:00:00:03', { guest: 'vm:101', node: 'node2' }],
    ]),
  );
  writePveFiles({ 'corosync.conf': 'totem {\n}\n' });
  await expectState(proxmox).toHaveProperty('guestsByMacAddress', new Map());
});

test('lists the storages of the disks of all guests, but not of their CD-ROM images or snippets', async () => {
  const proxmox = startProxmoxHelper({
    ...status({ 'vm:100': started('node3') }),
    '.vmlist': buildVmlist('node3', 'node3'),
    'nodes/node3/qemu-server/100.conf':
      'scsi0: nas:100/secret.qcow2,size=8G\nide2: iso:iso/secret.iso,media=cdrom\nhookscript: hooks:snippets/secret\n[snapshot]\nscsi1: old:secret\n',
    'nodes/node3/qemu-server/101.conf':
      'virtio0: file=nas:vm-101-disk-0\nscsi1: /mnt/pve/share/secret\nscsi2: /dev/disk/by-id/ata-secret-0:0\nunused0: old:secret\n',
  });
  await expectState(proxmox).toMatchObject({ guests: [{ id: 'vm:100' }] });
  const output = readFileSync(file, 'utf8');
  expect(output).toContain('==> disks\nnas vm:100 vm:101\nshare vm:101\n==> ');
  expect(output).not.toContain('secret');
});
