import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import { simulateRecoveryAfterNodeFailure } from '../../../exporter/collectors/proxmox/recovery.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import {
  configsWithSecrets,
  expectState,
  replicationStateFile,
  startProxmoxHelper,
} from '../../helpers/proxmox-status.ts';
import { pythonTest as test } from '../../support/python.ts';
import { buildCluster } from '../../support/states.ts';
import {
  assess,
  type Files,
  file,
  formatHelperOutput,
  seconds,
  started,
  status,
} from './pve.ts';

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
    'the replica on node2 is 9 days old',
    'the replica on node3 is 9 days old',
  ]);
  expect(readFileSync(file, 'utf8')).not.toContain('secret');
});

test('the helper publishes the schedule, and the age in minutes', async () => {
  const job = { last_sync: seconds() - 7 * 3600, fail_count: 0 };
  const jobs = { 'local/node2': job, 'local/node3': job };
  writeFileSync(replicationStateFile, JSON.stringify({ 100: jobs }));
  const files = status({ 'vm:100': started('node1') });
  const proxmox = startProxmoxHelper({
    ...files,
    ...configsWithSecrets,
    '.members': `{"nodename":"node1",${files['.members']?.slice(1)}`,
    'replication.cfg':
      'local: 100-0\n\ttarget node2\n\tschedule 22:30\n\nlocal: 100-1\n\ttarget node3\n\tschedule */2:00\n',
    'nodes/node1/qemu-server/100.conf': 'scsi0: tank:vm-100-disk-0',
  });
  await expectState(proxmox).toBeTypeOf('object');
  const outcome = simulateRecoveryAfterNodeFailure(
    'node1',
    proxmox.read([1, 2, 3]) as ProxmoxState,
  );
  rmSync(replicationStateFile);
  expect(outcome.get('vm:100')?.cause).toBe('the replica on node3 is 7 hours old');
});

/** Builds a guest on node1 whose job for node3 has these properties and this result. */
const buildFiles = (properties: string, result: string): Files => ({
  ...status({ 'vm:100': started('node1') }),
  'ha/resources.cfg': 'vm: 100\n',
  'storage.cfg': 'zfspool: tank\n',
  'replication.cfg': `local: 100-0\n\ttarget node2\nlocal: 100-1\n\ttarget node3\n\t${properties}\n`,
  replicas: `node1\n100 node2 0 good 5\n100 node3 ${result}`,
  '100.conf': 'scsi0: tank:vm-100-disk-0',
});

const findProblems = (properties: string, result: string) =>
  assess(buildFiles(properties, result)).problems;

test('a replica is too old after three intervals of its job, whatever its last result', () => {
  const cases = [
    ['', '0 failed 40', undefined],
    ['', '0 good 45', '45 minutes'],
    ['', '0 failed 360', '6 hours'],
    ['', '40 good 57600', '40 days'],
    ['schedule */1', '0 good 40', undefined],
    ['schedule mon..fri 8..17:0/15', '2 good 3760', undefined],
    ['schedule mon..fri 8..17:0/15', '2 good 3765', '2 days'],
    ['schedule sun 01:00', '6 good 9000', undefined],
    ['schedule sun 01:00', '7 failed 10100', '7 days'],
    ['schedule monthly', '92 good 132480', undefined],
    ['schedule monthly', '93 good 133920', '93 days'],
    // The helper of release 2.0.0 publishes neither the schedule nor the minutes.
    ['', '1 failed', '1 day'],
  ] as const;
  for (const [properties, result, age] of cases)
    expect(
      findProblems(properties, result).map(({ cause }) => cause),
      `${properties}: ${result}`,
    ).toEqual(age ? [`the replica on node3 is ${age} old`] : []);
});

test("an old replica refuses the reboot of the guest's node, for good only if the job is disabled", () => {
  const refusal = {
    check: { id: 'ProxmoxFailoverNotReady' },
    blocksRebootOf: ['node1'],
  };
  expect(findProblems('', '0 failed 360')).toMatchObject([
    { ...refusal, rebootRefusal: undefined },
  ]);
  expect(findProblems('disable', '0 good 360')).toMatchObject([
    { ...refusal, rebootRefusal: { permanent: true } },
  ]);
});

test.each(['0 good', '40 good', '0 failed'])(
  'with the helper of release 2.0.0, a replica that is "%s" leaves the failover unknown',
  (result) => {
    expect(findProblems('', result)).toMatchObject([
      { check: { id: 'ProxmoxFailoverUnknown' }, blocksRebootOf: ['node1'] },
    ]);
  },
);

test.each([
  ['0 good 5', []],
  ['0 good', undefined],
])('for a replica that is "%s", the peers get the list %j', (result, list) => {
  writeFileSync(file, formatHelperOutput(buildFiles('', result)));
  const report = new ProxmoxHaStatusReader(file).report(buildCluster());
  expect(report.state.proxmox?.status).toBeDefined();
  expect(report.blockedResources).toEqual(list);
});
