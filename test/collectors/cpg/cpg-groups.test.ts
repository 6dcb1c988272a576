import { expect, test } from 'vitest';
import { groupProblemsIntoMessages } from '../../../exporter/health/messages.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { CorosyncError, CsError } from '../../../src/index.ts';
import { findProblems } from '../../corosync/find-problems.ts';
import { corosync, pass, read, scrape } from '../../support/simulation.ts';
import { buildCluster } from '../../support/states.ts';

/** Scrapes the number of processes that a node has in a CPG group. */
const countProcesses = async (nodeid: number, group = 'attrd') =>
  (await scrape())(
    `corosync_cpg_group_members{group="${group}",node_id="${nodeid}",node="node${nodeid}"}`,
  );
const setProcesses = (
  ...processes: readonly (readonly [nodeid: number, count: number])[]
) => corosync.groups.set('attrd\0', new Map(processes));

test('a new process group is shown within a minute, and its name has no NUL', async () => {
  await pass(20);
  setProcesses([2, 1], [3, 2]);
  corosync.deliver(2, 'hello');
  await read();
  // Groups are listed rarely: if Corosync dies during that call, the exporter has to exit.
  expect(await countProcesses(2)).toBeUndefined();
  await pass(61);
  expect([
    await countProcesses(1),
    await countProcesses(2),
    await countProcesses(3),
  ]).toEqual([undefined, 1, 2]);
});

test("the group of Pacemaker's controller is shown as soon as it exists", async () => {
  await pass(20);
  expect((await read()).groups?.map(({ name }) => name)).not.toContain('crmd');
  corosync.groups.set('crmd\0', new Map([[1, 1]]));
  expect(await countProcesses(1, 'crmd')).toBe(1);
});

test('a node whose process has exited counts 0, even if the group is now empty', async () => {
  setProcesses([2, 1], [3, 1]);
  await pass(61);
  await read();
  setProcesses([3, 1]);
  expect([await countProcesses(2), await countProcesses(3)]).toEqual([0, 1]);
  setProcesses();
  expect([await countProcesses(2), await countProcesses(3)]).toEqual([0, 0]);
});

test('when an exporter joins or leaves, new process groups are shown at once', async () => {
  setProcesses([2, 1]);
  corosync.join([1, 2, 3]);
  expect(await countProcesses(2)).toBe(1);
});

test('after a restart of Corosync, the process groups are listed again', async () => {
  setProcesses([2, 1]);
  corosync.condition = 'stopped';
  await pass(2);
  corosync.condition = 'running';
  await pass(2);
  expect(await countProcesses(2)).toBe(1);
});

test('the groups are unknown, not empty, if Corosync is too busy to list them', async () => {
  const connect = corosync.cpg.bind(corosync);
  let busy = true;
  corosync.cpg = async () => {
    const connection = await connect();
    const refuse = () =>
      Promise.reject(
        new CorosyncError('cpg_iteration_initialize', CsError.CS_ERR_TRY_AGAIN),
      );
    return {
      ...connection,
      iterate: (...query) => (busy ? refuse() : connection.iterate(...query)),
    };
  };
  const other = new ClusterMonitor({ corosync, joinsGroups: false });
  expect((await read(other)).groups).toBeUndefined();
  busy = false;
  expect((await read(other)).groups).toHaveLength(2);
});

test('each incomplete group is a problem, whose command names only the unit of that daemon', () => {
  const names = [
    'crmd',
    'attrd',
    'pve_dcdb_v1',
    'custom',
    'dlm:ls:a',
    'sbd:cluster',
    'corosync-exporter',
  ];
  const groups = names.map((name) => ({ name, members: { 1: 1, 2: 0, 3: 1 } }));
  const problems = findProblems(buildCluster({ groups }), 'CorosyncCpgGroupIncomplete');
  expect(
    problems.map(({ labels, command }) => [labels.node, labels.group, command]),
  ).toEqual([
    ['node2', 'crmd', 'ssh node2 systemctl status pacemaker'],
    ['node2', 'attrd', 'ssh node2 systemctl status pacemaker'],
    ['node2', 'pve_dcdb_v1', 'ssh node2 systemctl status pve-cluster'],
    ['node2', 'custom', 'ssh node2 systemctl --failed'],
  ]);
  expect(groupProblemsIntoMessages(problems)).toHaveLength(3);
});
