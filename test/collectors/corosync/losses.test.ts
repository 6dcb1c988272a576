import { expect, test, vi } from 'vitest';
import {
  losses,
  type MembershipState,
} from '../../../exporter/collectors/corosync/membership.ts';
import { createDemo } from '../../../exporter/demo/scenario.ts';
import type { SimulatedCorosync } from '../../../exporter/demo/simulated-corosync.ts';
import { createDemoPacemaker } from '../../../exporter/demo/simulated-pacemaker.ts';
import { ClusterMonitor } from '../../../exporter/monitor/cluster-monitor.ts';
import { exposeText } from '../../support/expose-text.ts';
import { buildCluster } from '../../support/states.ts';

/** What node1 of five nodes remembers of this. */
async function after(...events: ((corosync: SimulatedCorosync) => void)[]) {
  const corosync = createDemo();
  const cluster = new ClusterMonitor({ corosync, join: true });
  await cluster.read();
  for (const happen of events) {
    happen(corosync);
    await cluster.read();
  }
  const { moves, changes } = await cluster.read();
  return {
    lost: moves.filter(({ losses = 0 }) => losses > 0).map(({ node }) => node.id),
    changes,
  };
}

const all = [1, 2, 3, 4, 5];

test('a node that vanishes is one entry on the page', async () => {
  const { lost, changes } = await after((corosync) => corosync.join([1, 2, 3, 4]));
  expect(lost).toEqual([5]);
  expect(changes.map(({ kind }) => kind)).toEqual(['loss']);
});

test('what ran on the node is known, although Pacemaker noticed the loss first', async () => {
  const corosync = createDemo();
  let online = all;
  const sources = [createDemoPacemaker(() => online)];
  const cluster = new ClusterMonitor({ corosync, join: true, sources });
  await cluster.read();
  online = [1, 2, 3, 5];
  await cluster.read();
  corosync.join(online);
  await cluster.read();
  const { changes } = await cluster.read();
  expect(changes.find(({ kind }) => kind === 'loss')).toMatchObject({
    resources: ['mail', 'fence'],
  });
});

test('nodes that vanish one after the other are counted, although the exporter hears of both at once', async () => {
  const { lost } = await after((corosync) => {
    corosync.join([1, 2, 3, 4]);
    corosync.join([1, 2, 3]);
  });
  expect(lost).toEqual([4, 5]);
});

test('a node without an exporter vanishes, too, unless somebody stops it', async () => {
  const leave = (stops: bigint) => (corosync: SimulatedCorosync) => {
    corosync.groups.get('corosync-exporter')?.delete(5);
    corosync.configure({ 'runtime.services.cfg.2.rx': stops });
    corosync.join([1, 2, 3, 4]);
  };
  expect((await after(leave(0n))).lost).toEqual([5]);
  expect((await after(leave(1n))).lost).toEqual([]);
});

test('a clean stop whose message came late is no loss, and the next crash is one', async () => {
  const stop = (corosync: SimulatedCorosync) => {
    corosync.configure({ 'runtime.services.cfg.2.rx': 1n });
    corosync.join([1, 2, 3, 4]);
  };
  expect((await after(stop)).lost).toEqual([]);
  expect((await after(stop, (corosync) => corosync.join([1, 2, 3]))).lost).toEqual([4]);
});

test('a loss has the time at which the node left, although the membership change took minutes', async () => {
  // A clock that somebody corrects would move the story.
  vi.useFakeTimers({ toFake: ['Date', 'performance'] });
  const start = Date.now();
  const { changes } = await after(
    (corosync) => corosync.announceMembers([1, 2, 3, 4]),
    (corosync) => {
      vi.advanceTimersByTime(300_000);
      corosync.announceQuorum();
    },
  );
  vi.useRealTimers();
  const loss = changes.find(({ kind }) => kind === 'loss');
  expect(Math.abs(Number(loss?.time) - start)).toBeLessThan(60_000);
});

test('a node that is back at once had left before that', async () => {
  vi.setSystemTime(Date.now());
  const { changes } = await after((corosync) => {
    corosync.announceMembers([1, 2, 3, 4]);
    corosync.join(all);
  });
  vi.useRealTimers();
  expect(changes.map(({ kind }) => kind)).toEqual(['membership', 'loss']);
});

test('this node accuses nobody after it was cut off, not even if it was back before it lost quorum', async () => {
  const cut = await after(
    (corosync) => corosync.join([1]),
    (corosync) => corosync.join(all),
  );
  expect(cut.lost).toEqual([]);
  const brief = await after((corosync) => {
    corosync.announceMembers([1]);
    corosync.announceMembers(all);
    corosync.announceQuorum();
  });
  expect(brief.lost).toEqual([]);
});

test('outside of the group, an exporter does not know who vanished', async () => {
  const exposition = await exposeText(
    new ClusterMonitor({ corosync: createDemo(), join: false }),
  )();
  expect(exposition).toMatch(/^corosync_membership_node_leaves_total\{/m);
  expect(exposition).not.toMatch(
    /^corosync_(membership_node_losses|cpg_confchg|cpg_deliveries)_total\b/m,
  );
});

test('an exporter that has heard no other one yet waits longer before it calls a node vanished', () => {
  const node = { id: 2, name: 'node2' };
  const moves = [{ node, joins: 0, leaves: 0, lastLoss: 0, lossAge: 1 }];
  const view = { quorate: true };
  const patienceWith = (views: MembershipState['views']) =>
    [...losses({ ...buildCluster(), members: [1, 3], moves, views })][0]?.patience;
  // Each of two exporters can need 16 seconds for its next read.
  expect(patienceWith({ 1: view })).toBeGreaterThan(32);
  expect(patienceWith({ 1: view, 3: view })).toBe(10);
});
