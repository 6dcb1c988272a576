import { expect, test } from 'vitest';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { CorosyncError, CsError } from '../../../src/index.ts';
import { corosync, pass, read, scrape } from '../../support/simulation.ts';

/** Processes of a daemon of Pacemaker, as its group counts them. */
const processes = async (nodeid: number, group = 'attrd') =>
  (await scrape())(
    `corosync_cpg_group_members{group="${group}",node_id="${nodeid}",node="node${nodeid}"}`,
  );
const run = (...processes: readonly (readonly [nodeid: number, count: number])[]) =>
  corosync.groups.set('attrd\0', new Map(processes));

test('a new process group is shown within a minute, and its name has no NUL', async () => {
  await pass(20);
  run([2, 1], [3, 2]);
  corosync.deliver(2, 'hello');
  await read();
  // Corosync that dies while it lists them ends the exporter.
  expect(await processes(2)).toBeUndefined();
  await pass(61);
  expect([await processes(1), await processes(2), await processes(3)]).toEqual([
    undefined,
    1,
    2,
  ]);
});

test('the first controller of Pacemaker is shown at once', async () => {
  await pass(20);
  expect((await read()).groups?.map(({ name }) => name)).not.toContain('crmd');
  corosync.groups.set('crmd\0', new Map([[1, 1]]));
  expect(await processes(1, 'crmd')).toBe(1);
});

test('a process that has ended is shown as 0, also if it was the last one', async () => {
  run([2, 1], [3, 1]);
  await pass(61);
  await read();
  run([3, 1]);
  expect([await processes(2), await processes(3)]).toEqual([0, 1]);
  run();
  expect([await processes(2), await processes(3)]).toEqual([0, 0]);
});

test('when an exporter comes or goes, new process groups are shown at once', async () => {
  run([2, 1]);
  corosync.join([1, 2, 3]);
  expect(await processes(2)).toBe(1);
});

test('after a restart of Corosync, the process groups are those of the new one', async () => {
  run([2, 1]);
  corosync.condition = 'stopped';
  await pass(2);
  corosync.condition = 'running';
  await pass(2);
  expect(await processes(2)).toBe(1);
});

test('a list of process groups that Corosync was too busy to give is no empty list', async () => {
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
  const other = new ClusterMonitor({ corosync, join: false });
  expect((await read(other)).groups).toBeUndefined();
  busy = false;
  expect((await read(other)).groups).toHaveLength(2);
});
