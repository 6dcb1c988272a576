import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { failoverOf } from '../../../exporter/collectors/proxmox/recovery.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import { read, replication, settings, start } from '../../helpers/proxmox-status.ts';
import { file, seconds, started, status } from './pve.ts';

test('a replica counts if it was made', async () => {
  const day = 86_400;
  const jobs = { node1: ['node2', 'node3'] };
  const state = (id: number, ...targets: object[]) => [
    id,
    Object.fromEntries(targets.map((job, i) => [`local/${jobs.node1[i]}`, job])),
  ];
  const good = { last_sync: seconds(), fail_count: 0, storeid_list: ['tank'] };
  const old = { ...good, last_sync: seconds() - 9 * day };
  const failing = {
    last_sync: seconds() - 21 * day,
    fail_count: 9,
    error: 'secret "{}',
  };
  writeFileSync(
    replication,
    JSON.stringify(
      Object.fromEntries([
        state(100, good, good),
        state(101, good),
        state(102, { last_sync: 0, fail_count: 3, error: 'a } "104": {' }, failing),
        state(103, good, failing),
        state(105, good, good),
        state(106, old, old),
        state(107, good, old),
      ]),
    ),
  );
  const ids = [100, 101, 102, 103, 104, 105, 106, 107];
  const members = status({});
  const proxmox = start({
    ...status(Object.fromEntries(ids.map((id) => [`vm:${id}`, started('node1')]))),
    ...settings,
    '.members': `{"nodename":"node1",${members['.members']?.slice(1)}`,
    // Somebody has disabled the last job.
    'replication.cfg': `${ids
      .map((id) => `local: ${id}-0\n\ttarget node2\n\nlocal: ${id}-1\n\ttarget node3\n`)
      .join('\n')}\tdisable\n`,
    ...Object.fromEntries(
      ids.map((id) => [
        `nodes/node1/qemu-server/${id}.conf`,
        'scsi0: tank:vm-1-disk-0',
      ]),
    ),
    'nodes/node1/qemu-server/105.conf':
      'scsi0: tank:vm-1-disk-0\nscsi1: thin:vm-1-disk-1',
  });
  await read(proxmox).toBeTypeOf('object');
  const found = failoverOf('node1', proxmox.read([1, 2, 3]) as ProxmoxState);
  rmSync(replication);
  expect([...found].map(([, reason]) => reason?.[0])).toEqual([
    undefined,
    'node3 has no copy of scsi0',
    'node2 has no copy of scsi0',
    'its copy on node3 is 21 days old',
    'its replication has made no copy yet',
    'scsi1 is on thin, a local storage',
    undefined,
    'its copy on node3 is 9 days old',
  ]);
  expect(readFileSync(file, 'utf8')).not.toContain('secret');
});
