import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  findGuestsNotRestartedAfterNodeFailure,
  findUnmanagedGuestsOnFailedNodes,
  ProxmoxGuestsOutsideHaDown,
} from '../../../exporter/collectors/proxmox/checks/failed-node-guests.ts';
import { ProxmoxHaStatusReader } from '../../../exporter/collectors/proxmox/reader.ts';
import type { ProxmoxState } from '../../../exporter/collectors/proxmox/state.ts';
import type { ClusterEvent } from '../../../exporter/model/event.ts';
import { findProblems } from '../../corosync/find-problems.ts';
import { buildCluster } from '../../support/states.ts';
import {
  assess,
  type Files,
  file,
  formatHelperOutput,
  identifyProblem,
  started,
  status,
} from './pve.ts';

/** vm:100 is in HA. node1 cannot reach the storage `nas`. */
const lostNas: Files = {
  ...status({ 'vm:100': started('node1') }),
  guests: [
    'vm:100 node1 running',
    'ct:200 node1 running',
    'vm:201 node1 stopped',
    'vm:202 node2 running',
  ].join('\n'),
  'storage.cfg': 'nfs: nas\n',
  reached: 'node1 local\nnode2 local nas\nnode3 local nas',
  '100.conf': 'scsi0: nas:vm-100-disk-0',
  disks: 'nas ct:200 vm:100 vm:201 vm:202',
};
const listAlerting = (files: Files, members?: readonly number[]) =>
  assess(files, { members }).problems.filter(({ severity }) => severity !== 'info');

test('a storage that a node has lost is critical, and names the running guests of that node', () => {
  expect(listAlerting(lostNas)).toMatchObject([
    {
      check: { id: 'ProxmoxStorageLost' },
      labels: { storage: 'nas', node: 'node1' },
      severity: 'critical',
      cause: expect.stringContaining('2 running guests (vm:100 and ct:200)'),
      blocksRebootOf: ['node1'],
    },
  ]);
  expect(assess(lostNas).services).toMatchObject([{ status: { level: 'bad' } }]);
});

test('a lost storage is reported in a cluster without HA', () => {
  expect(listAlerting({ ...lostNas, ...status({}) }).map(identifyProblem)).toEqual([
    'ProxmoxStorageLost nas node1',
  ]);
});

test('a storage that no node reaches is not also reported as a failover risk', () => {
  const reached = 'node1 local\nnode2 local\nnode3 local';
  expect(listAlerting({ ...lostNas, reached }).map(identifyProblem)).toEqual([
    'ProxmoxStorageLost nas node1',
    'ProxmoxStorageLost nas node2',
  ]);
});

test.each<[string, Files, number[]?]>([
  ['is disabled', { 'storage.cfg': 'nfs: nas\n\tdisable\n' }],
  ['holds only disks of stopped or remote guests', { disks: 'nas vm:201 vm:202' }],
  ['belongs to a node that reports nothing', { reached: 'node2 local nas' }],
  ['belongs to an offline node', {}, [2, 3]],
])('a storage is not lost if it %s', (_, files, members) => {
  const ids = listAlerting({ ...lostNas, ...files }, members).map(
    ({ check }) => check.id,
  );
  expect(ids).not.toContain('ProxmoxStorageLost');
});

const NODE3_FAILED = [
  { kind: 'loss', node: { id: 3, name: 'node3' } },
] as ClusterEvent[];
const REPORTED = 'ct:200 node3 running\nct:201 node3 stopped\nvm:202 node3 template';
const EXPIRED = 'ct:200 node3 \nct:201 node3 \nvm:202 node3 ';

/** Lets one reader see each table of guests in turn, and returns the last causes. */
function explainGuestsOfNode3(
  tables: readonly string[],
  events = NODE3_FAILED,
  members = [1, 2],
): (string | undefined)[] {
  const reader = new ProxmoxHaStatusReader(file);
  const states = tables.map((guests) => {
    writeFileSync(file, formatHelperOutput({ ...status({}), guests }));
    return reader.read(members);
  });
  const last = states.at(-1) as ProxmoxState;
  return Array.from(
    findUnmanagedGuestsOnFailedNodes(
      last,
      { events },
      ProxmoxGuestsOutsideHaDown.offline,
    ),
    ({ cause }) => cause,
  );
}

test("a failed node's guests outside HA are counted by their last state, also after its reports have expired", () => {
  expect(
    explainGuestsOfNode3([REPORTED, EXPIRED, `${EXPIRED}\nvm:300 node1 `]),
  ).toEqual(['node3 was running 1 guest outside HA when it left (ct:200)']);
});

test('an exporter that started after the failure does not claim that the guests were running', () => {
  expect(explainGuestsOfNode3([EXPIRED])).toEqual([
    'node3 has 3 guests outside HA (ct:200, ct:201 and vm:202). It is unknown what was running when the node left',
  ]);
});

test('guests outside HA are not reported for a node that has not failed, or is back', () => {
  expect(explainGuestsOfNode3([REPORTED], [])).toEqual([]);
  expect(explainGuestsOfNode3([REPORTED], NODE3_FAILED, [1, 2, 3])).toEqual([]);
});

/** Lets one reader see node3 leave and return, and returns the causes afterwards. */
function explainGuestsAfterReturn(
  guests: string,
  failures: number,
  failureAgeSeconds = 60,
): (string | undefined)[] {
  const reader = new ProxmoxHaStatusReader(file);
  const read = (table: string, stats: object) => {
    writeFileSync(file, formatHelperOutput({ ...status({}), guests: table }));
    const membershipStats = [
      { node: { id: 3, name: 'node3' }, joins: 1, leaves: 0, failures: 0, ...stats },
    ];
    return reader.report({ ...buildCluster(), membershipStats }).state ?? {};
  };
  read(REPORTED, {});
  read(EXPIRED, { leaves: 1 });
  const { proxmox, interruptedGuests } = read(guests, {
    leaves: 1,
    failures,
    failureAgeSeconds,
  });
  const problems = findGuestsNotRestartedAfterNodeFailure(
    proxmox?.status as ProxmoxState,
    interruptedGuests,
    ProxmoxGuestsOutsideHaDown.notRestarted,
  );
  return Array.from(problems, ({ cause }) => cause);
}

test('guests that stay stopped after a failure are reported for an hour, but not after a clean reboot', () => {
  const allStopped = REPORTED.replace('running', 'stopped');
  expect(explainGuestsAfterReturn(allStopped, 1)).toEqual([
    expect.stringContaining('1 guest (ct:200)'),
  ]);
  expect(explainGuestsAfterReturn(REPORTED, 1)).toEqual([]);
  expect(explainGuestsAfterReturn(allStopped, 1, 3600)).toEqual([]);
  expect(explainGuestsAfterReturn(allStopped, 0)).toEqual([]);
});

test('an exporter that restarts during the alert says that it does not know which guests were running', () => {
  const explain = (checkId: string, failureAgeSeconds: number) => {
    const guests = REPORTED.replace('running', 'stopped');
    writeFileSync(file, formatHelperOutput({ ...status({}), guests }));
    const node = { id: 3, name: 'node3' };
    const cluster = buildCluster({
      membershipStats: [{ node, joins: 0, leaves: 0, failures: 0, failureAgeSeconds }],
    });
    const reader = new ProxmoxHaStatusReader(file, undefined, new Set([checkId]));
    const state = { ...cluster, ...reader.report(cluster).state };
    return findProblems(state, 'ProxmoxGuestsOutsideHaDown').map(({ cause }) => cause);
  };
  expect(explain('ProxmoxGuestsOutsideHaDown', 900)).toEqual([
    'node3 is back after it left unexpectedly, with 2 stopped guests (ct:200 and ct:201). The exporter has restarted, so it is unknown what was running before the failure',
  ]);
  expect(explain('ProxmoxGuestsOutsideHaDown', 3600)).toEqual([]);
  expect(explain('CorosyncNodeVanished', 900)).toEqual([]);
});
