import { describe, expect, test, vi } from 'vitest';
import type { ComponentStatusReader } from '../../exporter/collectors/collector.ts';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import type { CephDaemon } from '../../exporter/model/ceph.ts';
import { REBOOT_LOCK_CPG_GROUP } from '../../exporter/model/peers.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { RebootApprover } from '../../exporter/reboot/approver.ts';
import { buildCluster } from '../support/states.ts';

const AGREED = { daemons: ['osd.0'] };

/** Monitors node1 of the simulated cluster. */
function createMonitor(
  listCephDaemons: () => CephDaemon[] = () => [{ type: 'osd', id: '0' }],
  readers: ComponentStatusReader[] = [],
) {
  const corosync = createDemoCorosync();
  const monitor = new ClusterMonitor({
    corosync,
    joinsGroups: true,
    listCephDaemons,
    readers,
  });
  return { corosync, monitor, reboots: monitor.reboots };
}

describe.each([false, true])(
  'on a node with Ceph daemons, with dryRun %s',
  (dryRun) => {
    test("only a request that brings Ceph's approval is approved", async () => {
      const { reboots } = createMonitor();
      expect(await reboots.decide({ dryRun, ceph: AGREED })).toMatchObject({
        yes: true,
      });
      expect(await reboots.decide({ dryRun })).toMatchObject({
        yes: false,
        permanent: true,
      });
      const ceph = { ...AGREED, refusal: 'Ceph is recovering.' };
      expect(await reboots.decide({ dryRun, ceph })).toMatchObject({
        yes: false,
        permanent: false,
      });
    });

    test('a failure to list the daemons is a refusal', async () => {
      const { reboots } = createMonitor(() => expect.fail('unreadable'));
      expect(await reboots.decide({ dryRun, ceph: AGREED })).toMatchObject({
        yes: false,
      });
    });
  },
);

test("another node's request is refused, even just after Ceph has agreed to a local one", async () => {
  const { corosync, monitor, reboots } = createMonitor();
  expect(await reboots.decide({ ceph: AGREED })).toMatchObject({ yes: true });
  const sent: string[] = [];
  const deliver = corosync.deliver.bind(corosync);
  corosync.deliver = (nodeId, text, group) => {
    sent.push(text);
    deliver(nodeId, text, group);
  };
  deliver(2, '{"question":"a","reboot":1}', REBOOT_LOCK_CPG_GROUP);
  await monitor.read();
  await expect
    .poll(() => sent.find((text) => text.startsWith('{"question":"a"')))
    .toMatch(/It runs Ceph.*"permanent":true/);
});

describe('without Ceph', () => {
  const createRefreshing = (refresh = async () => '') =>
    createMonitor(
      () => [],
      [{ name: 'drbd', report: () => ({ state: {} as never }), refresh }],
    );

  test('an approval names the end of its lock, and a dry run says that it has none', async () => {
    const { reboots } = createRefreshing();
    expect(await reboots.decide({})).toMatchObject({
      yes: true,
      dryRun: undefined,
      lockExpiresAt: expect.any(String),
    });
    expect(await reboots.decide({ dryRun: true })).toMatchObject({
      yes: true,
      dryRun: true,
      lockExpiresAt: undefined,
    });
    expect(await reboots.decide({ node: 'node2' })).toMatchObject({
      yes: false,
      lockExpiresAt: undefined,
    });
  });

  test('the lock is released only for the node that holds it', async () => {
    const { reboots } = createRefreshing();
    await reboots.decide({});
    expect((await reboots.release('node9', true)).yes).toBe(false);
    await reboots.release('node2', true);
    expect((await reboots.decide({ node: 'node2' })).yes).toBe(false);
    expect((await reboots.release('node1', true)).yes).toBe(true);
    expect((await reboots.decide({ node: 'node2' })).yes).toBe(true);
    expect((await reboots.release(undefined, true)).yes).toBe(true);
    expect((await reboots.decide({})).yes).toBe(true);
  });

  test('without Corosync, no lock is said to be released', async () => {
    const { corosync, reboots } = createRefreshing();
    corosync.condition = 'stopped';
    expect(await reboots.release(undefined, true)).toMatchObject({
      yes: false,
      reason: expect.stringContaining('not connected'),
    });
  });

  test('a refresh that throws refuses the reboot, and accepting that does not make it safe', async () => {
    const { reboots } = createRefreshing(async () => expect.fail('a bug'));
    expect(await reboots.decide({})).toMatchObject({
      yes: false,
      code: 'RefreshFailed',
    });
    expect(await reboots.decide({ acceptsUnknown: true })).toMatchObject({
      yes: true,
      verdict: 'unknown',
      reason: 'node1 may reboot. This is not proven to be safe.',
    });
  });

  test('a node without an ID has no lock, so an unknown result cannot be accepted', async () => {
    const state = buildCluster({ up: false, localId: undefined, groups: [] });
    const approver = new RebootApprover({
      read: async () => ({
        ...state,
        problems: [],
        collectorErrors: { health: 'a bug' },
      }),
      joinsGroups: true,
      listCephDaemons: () => [],
    } as never);
    expect(await approver.decide({ acceptsUnknown: true })).toMatchObject({
      yes: false,
      verdict: 'unknown',
    });
  });

  test('a peer gets the verdict about any node, but the effects only for this one', async () => {
    const { reboots } = createRefreshing();
    // The first read lacks the reports of the peers.
    expect(await reboots.judge(1)).toMatchObject({ code: 'ChecksUnknown' });
    expect(await reboots.judge(1)).toMatchObject({ kind: 'safe', services: [] });
    expect(await reboots.judge(2)).toEqual({ kind: 'safe' });
  });
});

describe('on two nodes that need both votes', () => {
  const fault = {
    kind: 'harmful',
    code: 'PeerFault',
    reason: 'No.',
    permanent: true,
    nextStep: 'Fix it.',
  };

  /** Decides with a lock that can only do a dry run, in which the peer gives this refusal. */
  async function decide(peerRefusal, cluster = {}) {
    const state = buildCluster({ nodes: 2, groups: [], ...cluster });
    const dryRun = vi.fn(async () => peerRefusal);
    const approver = new RebootApprover({
      read: async () => state,
      lock: { dryRun },
      readers: [],
      resolveNode: (id) => ({ id, name: `node${id}` }),
      joinsGroups: true,
      listCephDaemons: () => [],
    } as never);
    const { code, procedure } = await approver.decide({});
    return { code, hasSteps: procedure !== undefined, asked: dryRun.mock.calls.length };
  }

  test('the steps are printed after a dry run, which takes no lock', async () => {
    expect(await decide(undefined)).toEqual({
      code: 'CorosyncOneVoteFromQuorumLoss',
      hasSteps: true,
      asked: 1,
    });
  });

  test("a peer's refusal replaces the steps", async () => {
    expect(await decide(fault)).toMatchObject({ code: 'PeerFault', hasSteps: false });
  });

  test('a local fault is refused without asking the peer', async () => {
    expect(await decide(fault, { absent: [2] })).toMatchObject({
      hasSteps: false,
      asked: 0,
    });
  });
});
