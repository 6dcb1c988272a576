import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { simulateRecoveryAfterNodeFailure } from '../../../exporter/collectors/proxmox/recovery.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import {
  configsWithSecrets,
  expectState,
  startProxmoxHelper,
} from '../../helpers/proxmox-status.ts';
import { pythonTest as test } from '../../support/python.ts';
import { file, started, status } from './pve.ts';

/** Lines of the configuration of a guest on node3, and why each one prevents failover. */
const lines: readonly (readonly [line: string, cause?: string])[] = [
  ['scsi0: ceph:vm-1-disk-0'],
  ['scsi0: tank:vm-1-disk-0,size=8G', 'scsi0 is on tank, a local storage'],
  ['scsi0: tank:vm-1-disk-0,shared=1'],
  ['scsi0: some:vm-1-disk-0', 'scsi0 is on some, which is restricted to node3'],
  ['scsi0: off:vm-1-disk-0', 'scsi0 is on off, a disabled storage'],
  ['scsi0: gone:vm-1-disk-0', 'scsi0 is on gone, a storage that does not exist'],
  ['scsi0: cache=none,file=tank:vm-1-disk-0', 'scsi0 is on tank, a local storage'],
  // This LVM-thin storage is marked as shared, which Proxmox VE ignores.
  ['scsi0: thin:vm-1-disk-0', 'scsi0 is on thin, a local storage'],
  ['scsi0: /dev/disk/by-id/a', 'scsi0 is a local device of node3'],
  ['rootfs: größe:subvol-1-disk-0', 'rootfs is on größe, a local storage'],
  ['ide2: tank:iso/secret.iso,media=cdrom', 'ide2 is on tank, a local storage'],
  ['ide2: tank:vm-1-cloudinit,media=cdrom'],
  ['ide2: none,media=cdrom'],
  ['ide2: secret'],
  ['hostpci0: 0000:01:00.0,pcie=1', 'hostpci0 is a local device of node3'],
  [
    'hostpci0: mapping=gpu,pcie=1',
    'hostpci0 uses the mapping gpu, which exists only on node3',
  ],
  [
    'hostpci0: legacy-igd=1,mapping=gpu',
    'hostpci0 uses the mapping gpu, which exists only on node3',
  ],
  // The HA manager tries a second node.
  ['hostpci0: mapping=nic'],
  ['virtiofs0: share', 'virtiofs0 uses the mapping share, which exists only on node3'],
  [
    'virtiofs0: cache=always,dirid=share',
    'virtiofs0 uses the mapping share, which exists only on node3',
  ],
  ['usb0: host=1234:5678'],
  ['mp0: /mnt/secret,mp=/secret', 'mp0 is a local directory of node3'],
  ['mp0: /mnt/secret,mp=/secret,shared=1'],
  [
    'mp0: /mnt/pve/some/secret,mp=/secret',
    'mp0 is on some, which is restricted to node3',
  ],
  ['mp0: /mnt/pve/nas/secret,mp=/secret'],
  ['mp0: /mnt/pve/größe/secret,mp=/secret', 'mp0 is a local directory of node3'],
  [
    'lxc.mount.entry: /mnt/secret media none bind,create=dir 0 0',
    'lxc.mount.entry is a local directory of node3',
  ],
  [
    'lxc.mount.entry = /dev/ttyUSB0 dev/ttyUSB0 none bind,create=file',
    'lxc.mount.entry is a local device of node3',
  ],
  ['lxc.mount.entry: /mnt/secret media none bind,optional,create=dir 0 0'],
  ['lxc.mount.entry: /mnt/pve/nas/secret media none bind 0 0'],
  ['lxc.mount.entry: /dev/net dev/net none bind,create=dir 0 0'],
  ['lxc.mount.entry: /lib/modules lib/modules none ro,bind'],
  ['lxc.mount.entry: tmpfs secret tmpfs rw 0 0'],
  ['hookscript: local:snippets/secret.pl', 'hookscript is on local, a local storage'],
  ['hookscript: ceph:snippets/secret.pl'],
  [
    'cicustom: network=ceph:snippets/secret,user=local:snippets/secret',
    'cicustom is on local, a local storage',
  ],
  ['dev0: /dev/ttyUSB0,gid=20', 'dev0 is a local device of node3'],
  ['dev0: path=/dev/serial/by-id/secret', 'dev0 is a local device of node3'],
  ['dev0: /dev/bus/usb/001/004', 'dev0 is a local device of node3'],
  ['dev0: /dev/dri/renderD128'],
  ['dev0: /dev/ppp'],
  ['lxc.mount.entry: /etc/localtime etc/localtime none bind,ro'],
  ['parallel0: /dev/parport0', 'parallel0 is a local device of node3'],
  ['serial0: /dev/ttyUSB0', 'serial0 is a local device of node3'],
  ['serial0: socket'],
  ['lock: backup'],
  ['lock: create', 'the guest is locked (lock: create)'],
  ['#scsi0: tank:vm-1-disk-0'],
  ['[snapshot]\nscsi0: tank:vm-1-disk-0'],
];
test('the helper publishes what restricts a guest to its node, but no secret', async () => {
  const secrets = [
    '#secret',
    'cipassword: secret',
    'args: -x secret',
    'net0: virtio=secret',
    'tags: secret',
  ];
  const otherLines = fc.array(
    fc.constantFrom(...secrets, 'scsi9: ceph:vm-1-disk-9,serial=secret', 'agent: 1'),
  );
  const noise = await fc.sample(fc.tuple(otherLines, otherLines), {
    seed: 1,
    numRuns: 10 * lines.length,
  });
  const guests = noise.map(([before, after], i) => {
    const [line, cause] = lines[i % lines.length] as (typeof lines)[0];
    return {
      id: `vm:${i + 100}`,
      text: [...before, line, ...after, '[secret]', 'lock: secret'].join('\n'),
      cause,
    };
  });
  const proxmox = startProxmoxHelper({
    ...status(Object.fromEntries(guests.map(({ id }) => [id, started('node3')]))),
    ...configsWithSecrets,
    ...Object.fromEntries(
      guests.map(({ id, text }) => [
        `nodes/node3/qemu-server/${id.slice(3)}.conf`,
        text,
      ]),
    ),
    'ha/resources.cfg': guests
      .map(({ id }) => `${id.replace(':', ': ')}\n\tcomment secret\n`)
      .join('\n'),
  });
  await expectState(proxmox).toBeTypeOf('object');
  expect(readFileSync(file, 'utf8')).not.toContain('secret');
  const outcome = simulateRecoveryAfterNodeFailure(
    'node3',
    proxmox.read([1, 2, 3]) as ProxmoxState,
  );
  expect(guests.map(({ id, text }) => [text, outcome.get(id)?.cause])).toEqual(
    guests.map(({ text, cause }) => [text, cause]),
  );
});
