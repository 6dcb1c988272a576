import { expect, test, vi } from 'vitest';
import {
  readSelectedStats,
  StatsMap,
} from '../../../exporter/collectors/corosync/stats.ts';
import { ManagedConnection } from '../../../exporter/corosync-client/connection.ts';
import { createDemoPacemaker } from '../../../exporter/demo/simulated-pacemaker.ts';
import { listProblems } from '../../../exporter/health/evaluate.ts';
import type { ClusterEvent } from '../../../exporter/model/event.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { CorosyncError, CsError } from '../../../src/index.ts';
import { corosync, pass, read } from '../../support/simulation.ts';
import { buildCluster } from '../../support/states.ts';

test('a value that is announced while it is read first wins', async () => {
  const announced = new Map<string, number>();
  let tracked = false;
  const map = {
    get: async () => {
      if (tracked) announced.set('a', 2);
      return 1;
    },
    track: async () => {
      tracked = true;
    },
  };
  const statistics = new StatsMap(map as never, announced as never);
  expect(await statistics.announced('a')).toBe(2);
});

test('keys of single clients are never listed, which would end Corosync before 3.1.4', async () => {
  const keys = vi.fn(async (_: string) => [] as string[]);
  await readSelectedStats({ keys } as never, /./);
  expect(keys).toHaveBeenCalled();
  expect(
    keys.mock.calls.filter(([prefix]) => 'stats.ipcs.service0.1'.startsWith(prefix)),
  ).toEqual([]);
});

test('a link that was removed has no latency, and is not shown', async () => {
  await read();
  corosync.statistics.delete('stats.knet.node2.link0.latency_ave');
  expect((await read()).links).toHaveLength(7);
});

test('waits for the CPU from before the start of the exporter do not count', async () => {
  corosync.count({ 'stats.schedmiss.0.timestamp': 5n, 'stats.schedmiss.0.delay': 900 });
  expect((await read(new ClusterMonitor({ corosync, join: false }))).pauses).toBe(0);
});

test('a bad handle ends the connection', async () => {
  const dispatch = () => ({ code: 1, events: [] });
  const connection = {
    dispatch,
    close: async () => 1,
    fdGet: () => 0,
    endDispatch: () => {},
  };
  const channel = new ManagedConnection('cpg', { connect: async () => connection });
  await channel.use(() =>
    Promise.reject(new CorosyncError('cpg_join', CsError.CS_ERR_BAD_HANDLE)),
  );
  expect(channel.connected).toBe(false);
});

test('quorum is shown only if the callback and the answer agree', async () => {
  corosync.condition = 'syncing';
  corosync.announceMembers([1]);
  expect((await read()).quorum).toBeUndefined();
});

test('while the membership changes, Pacemaker might answer with old data', async () => {
  // Loaded on first use, which takes longer than the clock of these tests allows.
  await import('../../../exporter/collectors/pacemaker/parse/crm-mon.ts');
  const sources = [createDemoPacemaker(() => corosync.members)];
  const other = new ClusterMonitor({ corosync, join: true, sources });
  expect((await read(other)).pacemaker).toBeTypeOf('object');
  corosync.condition = 'syncing';
  corosync.announceMembers([1, 2, 3]);
  await pass(1);
  expect((await read(other)).pacemaker).toBe('outdated');
});

test('a network that loses packets is a problem, unless a node has joined or left', async () => {
  const trouble = async () =>
    listProblems(await read()).find(({ what }) => what === 'loses packets')?.why;
  // The nodes have joined.
  await pass(600);
  corosync.count({ 'stats.srp.mcast_retx': 100 });
  await pass(60);
  expect(await trouble()).toBeUndefined();
  corosync.count({ 'stats.srp.mcast_retx': 201 });
  await pass(60);
  expect(await trouble()).toMatch(/lost tokens: 0, messages sent again: 201/);
  await pass(180);
  expect(await trouble()).toBeUndefined();
  corosync.count({ 'stats.srp.operational_token_lost': 1 });
  await pass(20);
  expect(await trouble()).toMatch(/lost tokens: 1/);
  corosync.join([1, 2, 3, 4]);
  corosync.join([1, 2, 3, 4, 5]);
  await pass(2);
  expect(await trouble()).toBeUndefined();
});

test('a node on which Corosync has just waited for the CPU is named', () => {
  const state = buildCluster();
  const pause = { kind: 'pause', seconds: 3 } as const;
  const from = { id: 2, name: 'node2', time: state.time };
  const problems = (seconds: number) => {
    const time = state.time - 1000 * seconds;
    const changes = [
      { ...pause, time },
      { ...pause, time, from },
    ];
    return listProblems({ ...state, changes }).map(({ about, command }) => [
      about,
      command,
    ]);
  };
  expect(problems(60)).toEqual([
    ['node1', 'vmstat 1 5'],
    ['node2', 'ssh node2 vmstat 1 5'],
  ]);
  expect(problems(200)).toEqual([]);
});

test('links that go down with a node, or that others tell of, are no sign of a bad network', () => {
  const node = (id: number) => ({ id, name: `node${id}` });
  const state = buildCluster({ nodes: 6 });
  const { time } = state;
  const down = (to: number, from: number): ClusterEvent => ({
    time,
    kind: 'links',
    node: node(to),
    others: [],
    numbers: [0],
    connected: false,
    from: { ...node(from), time },
  });
  const stop = (id: number): ClusterEvent => ({
    time,
    kind: 'membership',
    joined: [],
    left: [node(id)],
  });
  const isBad = (changes: ClusterEvent[]) =>
    listProblems({ ...state, changes }).some(({ what }) => what === 'loses packets');
  const ids = [2, 3, 4, 5];
  expect(isBad(ids.map((id) => down(id, 1)))).toBe(true);
  expect(isBad(ids.map((id) => down(6, id)))).toBe(false);
  expect(isBad(ids.flatMap((id) => [down(id, 1), stop(id)]))).toBe(false);
});

test('a split in which nobody has quorum costs tokens, too', () => {
  const state = { ...buildCluster(), trouble: { tokenLosses: 1, retransmits: 0 } };
  const back = { time: state.time, kind: 'quorum', quorate: true } as const;
  expect(listProblems(state).map(({ what }) => what)).toEqual(['loses packets']);
  expect(listProblems({ ...state, changes: [back] })).toEqual([]);
});
