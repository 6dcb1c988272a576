import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { simulateRecoveryAfterNodeFailure } from '../../../exporter/collectors/proxmox/recovery.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import {
  configsWithSecrets,
  expectState,
  replicationStateFile,
  startProxmoxHelper,
} from '../../helpers/proxmox-status.ts';
import { pythonTest as test } from '../../support/python.ts';
import { file, seconds, started, status } from './pve.ts';

test('a replica allows failover if it exists and is kept up to date', async () => {
  const day = 86_400;
  const targetNodes = ['node2', 'node3'];
  const buildJobStates = (id: number, ...jobs: object[]) => [
    id,
    Object.fromEntries(jobs.map((job, i) => [`local/${targetNodes[i]}`, job])),
  ];
  const good = { last_sync: seconds(), fail_count: 0, storeid_list: ['tank'] };
  const old = { ...good, last_sync: seconds() - 9 * day };
  const failing = {
    last_sync: seconds() - 21 * day,
    fail_count: 9,
    error: 'secret "{}',
  };
  writeFileSync(
    replicationStateFile,
    JSON.stringify(
      Object.fromEntries([
        buildJobStates(100, good, good),
        buildJobStates(101, good),
        buildJobStates(
          102,
          { last_sync: 0, fail_count: 3, error: 'a } "104": {' },
          failing,
        ),
        buildJobStates(103, good, failing),
        buildJobStates(105, good, good),
        buildJobStates(106, old, old),
        buildJobStates(107, good, old),
      ]),
    ),
  );
  const ids = [100, 101, 102, 103, 104, 105, 106, 107];
  const members = status({});
  const proxmox = startProxmoxHelper({
    ...status(Object.fromEntries(ids.map((id) => [`vm:${id}`, started('node1')]))),
    ...configsWithSecrets,
    '.members': `{"nodename":"node1",${members['.members']?.slice(1)}`,
    // The last job is disabled.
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
  await expectState(proxmox).toBeTypeOf('object');
  const outcome = simulateRecoveryAfterNodeFailure(
    'node1',
    proxmox.read([1, 2, 3]) as ProxmoxState,
  );
  rmSync(replicationStateFile);
  expect([...outcome].map(([, blocker]) => blocker?.cause)).toEqual([
    undefined,
    'scsi0 has no replica on node3',
    'scsi0 has no replica on node2',
    'the replica on node3 is 21 days old',
    'replication has never succeeded',
    'scsi1 is on thin, a local storage',
    undefined,
    'the replica on node3 is 9 days old',
  ]);
  expect(readFileSync(file, 'utf8')).not.toContain('secret');
});
