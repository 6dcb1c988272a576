import { describe, expect, test, vi } from 'vitest';
import { createDemoCorosync } from '../../exporter/demo/scenario.ts';
import type { SimulatedCorosync } from '../../exporter/demo/simulated-corosync.ts';
import { createDemoPacemakerReader } from '../../exporter/demo/simulated-pacemaker.ts';
import { suggestCommandForAbsence } from '../../exporter/model/absence-text.ts';
import {
  CLEAN_SHUTDOWN_MARKER,
  type ClusterEvent,
} from '../../exporter/model/event.ts';
import type { NodeJoinLeaveStats } from '../../exporter/model/history-state.ts';
import type { Node } from '../../exporter/model/node.ts';
import type { NodeReportSharedWithPeers } from '../../exporter/model/peers.ts';
import { ClusterMonitor } from '../../exporter/monitor/cluster-monitor.ts';
import { createScraper } from '../support/expose-text.ts';
import { buildCluster } from '../support/states.ts';
import { findProblems, listCheckIds } from './find-problems.ts';

/** Plays events in a cluster of five, and returns what the exporter on node1 records. */
async function playEvents(...events: ((corosync: SimulatedCorosync) => void)[]) {
  const corosync = createDemoCorosync();
  const cluster = new ClusterMonitor({ corosync, joinsGroups: true });
  await cluster.read();
  for (const event of events) {
    event(corosync);
    await cluster.read();
  }
  const { membershipStats, events: changes } = await cluster.read();
  return {
    lost: membershipStats
      .filter(({ failures = 0 }) => failures > 0)
      .map(({ node }) => node.id),
    changes,
  };
}

const all = [1, 2, 3, 4, 5];

test('a node that leaves unexpectedly is one event', async () => {
  const { lost, changes } = await playEvents((corosync) => corosync.join([1, 2, 3, 4]));
  expect(lost).toEqual([5]);
  expect(changes.map(({ kind }) => kind)).toEqual(['loss']);
});

test('a failure lists the resources of the node, even if Pacemaker detected it first', async () => {
  const corosync = createDemoCorosync();
  let online = all;
  const readers = [createDemoPacemakerReader(() => online)];
  const cluster = new ClusterMonitor({ corosync, joinsGroups: true, readers });
  await cluster.read();
  online = [1, 2, 3, 5];
  await cluster.read();
  corosync.join(online);
  await cluster.read();
  const { events } = await cluster.read();
  expect(events.find(({ kind }) => kind === 'loss')).toMatchObject({
    resources: ['mail', 'fence'],
  });
});

test('two consecutive failures are both counted, even if the exporter reads them at once', async () => {
  const { lost } = await playEvents((corosync) => {
    corosync.join([1, 2, 3, 4]);
    corosync.join([1, 2, 3]);
  });
  expect(lost).toEqual([4, 5]);
});

test('a node without an exporter counts as failed, unless Corosync was shut down cleanly', async () => {
  const leave = (stops: bigint) => (corosync: SimulatedCorosync) => {
    corosync.groups.get('corosync-exporter')?.delete(5);
    corosync.configure({ 'runtime.services.cfg.2.rx': stops });
    corosync.join([1, 2, 3, 4]);
  };
  expect((await playEvents(leave(0n))).lost).toEqual([5]);
  expect((await playEvents(leave(1n))).lost).toEqual([]);
});

test('a clean shutdown that is announced late is not a failure, but the next crash is', async () => {
  const stop = (corosync: SimulatedCorosync) => {
    corosync.configure({ 'runtime.services.cfg.2.rx': 1n });
    corosync.join([1, 2, 3, 4]);
  };
  expect((await playEvents(stop)).lost).toEqual([]);
  expect((await playEvents(stop, (corosync) => corosync.join([1, 2, 3]))).lost).toEqual(
    [4],
  );
});

test('a failure has the time at which the node left, although the membership change took minutes', async () => {
  // Both clocks must advance, or the history would take this for a clock correction.
  vi.useFakeTimers({ toFake: ['Date', 'performance'] });
  const start = Date.now();
  const { changes } = await playEvents(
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

test('the departure of a node that rejoins at once is ordered before its return', async () => {
  vi.setSystemTime(Date.now());
  const { changes } = await playEvents((corosync) => {
    corosync.announceMembers([1, 2, 3, 4]);
    corosync.join(all);
  });
  vi.useRealTimers();
  expect(changes.map(({ kind }) => kind)).toEqual(['membership', 'loss']);
});

test('an isolated node does not count the others as failed, even if it rejoins before losing quorum', async () => {
  const cut = await playEvents(
    (corosync) => corosync.join([1]),
    (corosync) => corosync.join(all),
  );
  expect(cut.lost).toEqual([]);
  const brief = await playEvents((corosync) => {
    corosync.announceMembers([1]);
    corosync.announceMembers(all);
    corosync.announceQuorum();
  });
  expect(brief.lost).toEqual([]);
});

test('with --cpg.join=false, a node that leaves is not reported as failed', async () => {
  const corosync = createDemoCorosync();
  const cluster = new ClusterMonitor({ corosync, joinsGroups: false });
  await cluster.read();
  corosync.join([1, 2, 3, 4]);
  await cluster.read();
  const checkIds = (await cluster.read()).alerts.map(({ check }) => check.id);
  expect(checkIds).toContain('CorosyncNodeMissing');
  corosync.join(all);
  await cluster.read();
  const { alerts, membershipStats } = await cluster.read();
  expect(alerts.map(({ check }) => check.id)).not.toContain('CorosyncNodeVanished');
  expect(membershipStats.filter(({ lastFailureAt }) => lastFailureAt)).toEqual([]);
});

test('with --cpg.join=false, failures are not counted', async () => {
  const exposition = await createScraper(
    new ClusterMonitor({ corosync: createDemoCorosync(), joinsGroups: false }),
  )();
  expect(exposition).toMatch(/^corosync_membership_node_leaves_total\{/m);
  expect(exposition).not.toMatch(
    /^corosync_(membership_node_losses|cpg_confchg|cpg_deliveries)_total\b/m,
  );
});

test('a failure alert has a longer delay until a peer has sent its history', () => {
  const node = { id: 2, name: 'node2' };
  const moves: NodeJoinLeaveStats[] = [
    { node, joins: 0, leaves: 0, lastFailureAt: 0, failureAgeSeconds: 1 },
  ];
  const report = { quorate: true };
  const getDelay = (views: Record<number, NodeReportSharedWithPeers>) =>
    findProblems(
      buildCluster({ absent: [2], membershipStats: moves, peerReports: views }),
      'CorosyncNodeVanished',
    )[0]?.forSeconds;
  // Each of two exporters can need 16 seconds for its next read.
  expect(getDelay({ 1: report })).toBeGreaterThan(32);
  expect(getDelay({ 1: report, 3: report })).toBe(10);
});

test('the log of the boot that ended is suggested only if the node is known to have rebooted', () => {
  const node = { id: 2, name: 'node2' };
  const moves: NodeJoinLeaveStats[] = [
    { node, joins: 1, leaves: 1, lastFailureAt: 0, failureAgeSeconds: 1 },
  ];
  const getCommand = (boot: string | false, died = false, absent: number[] = []) => {
    const changes = [
      { kind: 'loss', time: 0, node: { ...node, boot }, died, resources: [] } as const,
    ];
    return findProblems(
      buildCluster({ membershipStats: moves, events: changes, absent }),
      'CorosyncNodeVanished',
    )[0]?.command;
  };
  expect(getCommand('3b0a5d2e', true)).toMatch(/^ssh node2 journalctl --list-boots /);
  expect(getCommand('3b0a5d2e', false, [2])).toMatch(/^ping -c 3 node2 /);
  expect(getCommand('3b0a5d2e')).toBe('ssh node2 journalctl -u corosync --since=-1h');
  expect(getCommand(false)).toBe('ssh node2 journalctl -u corosync --since=-1h');
});

test('the next step after a failed stop shows that stop, also when the node is back', () => {
  const absence = {
    node: { id: 2, name: 'node2' },
    kind: 'leftUnexpectedly',
    time: 0,
    fencedBy: 'node1',
    failedStop: 'fs',
  } as const;
  const showStop = 'journalctl -u pacemaker --since=-1h --grep=fs';
  expect(suggestCommandForAbsence(absence, 1)).toBe(showStop);
  expect(suggestCommandForAbsence(absence, 1, true)).toBe(`ssh node2 ${showStop}`);
  expect(
    suggestCommandForAbsence({ ...absence, kind: 'crashed', journalBootId: 'ab' }, 1),
  ).toMatch(/^ssh node2 journalctl --boot=ab /);
});

test('the cause of a missing node says whether it left unexpectedly', () => {
  const node = { id: 2, name: 'node2', boot: 'earlier' };
  const failure = { kind: 'loss', time: 0, node, died: false, resources: [] } as const;
  const getCause = (events: readonly (typeof failure)[]) =>
    findProblems(buildCluster({ absent: [2], events }), 'CorosyncNodeMissing')[0]
      ?.cause;
  expect(getCause([failure])).toContain('node2 left unexpectedly');
  expect(getCause([])).toContain('does not show how it left');
});

test.each([
  ['all its links are down', [0, 1], undefined, ['critical node2']],
  ['its links have been losing packets', [0, 1], 2, ['warning node2']],
  ["another node's links have been losing packets", [0, 1], 3, ['critical node2']],
  ['one of its links works', [0], undefined, []],
])(
  'a member is reported as unresponsive, or not, if %s',
  (_, numbers, lossyId, expected) => {
    const links = buildCluster().links?.map((link) => ({
      ...link,
      connected: link.node.id !== 2 || !numbers.includes(link.number),
      ...(link.node.id === lossyId && { quality: { lossRatio: 0.1 } as never }),
    }));
    expect(
      findProblems(buildCluster({ links }), 'CorosyncNodeUnresponsive').map(
        ({ severity, labels }) => `${severity} ${labels.node}`,
      ),
    ).toEqual(expected);
  },
);

describe('a node that failed an hour ago', () => {
  const NOW = 3_600_000;
  const [node2, node3] = [2, 3].map((id) => ({ id, name: `node${id}` })) as [
    Node,
    Node,
  ];
  const failure: ClusterEvent = { kind: 'loss', time: 0, node: node3, resources: [] };
  const change = (time: number, joined: Node[], left: Node[] = []) =>
    ({ kind: 'membership', time, joined, left }) as const;
  const stop = { ...change(2_000_000, [], [node3]), ...CLEAN_SHUTDOWN_MARKER };
  const returned = { ...failure, until: 1_000 };
  const build = (
    options: Parameters<typeof buildCluster>[0],
    failureAgeSeconds = 3600,
  ) =>
    buildCluster({
      nodes: 5,
      time: NOW,
      membershipStats: [
        { node: node3, joins: 0, leaves: 1, lastFailureAt: 0, failureAgeSeconds },
      ],
      ...options,
    });

  // Versions before 0.6.0 stored a return only as an event of its own.
  test.each<[string, ClusterEvent[], number[], boolean]>([
    ['is still away', [failure], [3], true],
    ['is still away, and had joined before', [failure, change(-1, [node3])], [3], true],
    [
      'is still away, while another node has joined',
      [change(1_000, [node2]), failure],
      [3],
      true,
    ],
    [
      'has just returned with another node',
      [change(NOW, [node2, node3]), failure],
      [],
      true,
    ],
    [
      'has just returned from a second failure',
      [
        { ...failure, until: NOW },
        { ...failure, time: -9, until: -8 },
      ],
      [],
      true,
    ],
    [
      'has just returned, after another node',
      [
        { ...returned, node: node2 },
        { ...failure, until: NOW },
      ],
      [],
      true,
    ],
    [
      'returned at once, and has joined again now',
      [change(NOW, [node3]), change(1_000, [node3]), failure],
      [],
      false,
    ],
    ['is a member, without a record of its return', [failure], [], false],
    ['returned at once, and is away without a record', [returned], [3], false],
    ['returned at once, and has shut down', [stop, returned], [3], false],
    [
      'returned at once, and has left for an unknown reason',
      [change(2_000_000, [], [node3]), returned],
      [3],
      false,
    ],
  ])('and %s', (_, events, absent, isReported) => {
    expect(
      listCheckIds(build({ events, absent })).includes('CorosyncNodeVanished'),
    ).toBe(isReported);
  });

  test('is not reported once it has been removed from corosync.conf', () => {
    expect(listCheckIds(build({ events: [failure], nodes: 2 }))).not.toContain(
      'CorosyncNodeVanished',
    );
  });

  test.each([
    [
      'was detected while a peer has yet to send its history',
      { peerHistoryWaitSeconds: 20 },
      24,
      90,
    ],
    ['was detected before that wait', { peerHistoryWaitSeconds: 20 }, 26, 10],
    ['has left this node alone', { nodes: [3, 1, 1], absent: [2, 3] }, 1, 10],
  ])('has the right delay if the failure %s', (_, options, ageSeconds, forSeconds) => {
    const state = build({ events: [failure], absent: [3], ...options }, ageSeconds);
    expect(findProblems(state, 'CorosyncNodeVanished')).toMatchObject([{ forSeconds }]);
  });
});

describe('a node that is no member, although a link to it is up', () => {
  const node = { id: 2, name: 'node2' };
  const explain = (departure, secondsAgo, connected = true) => {
    const state = buildCluster({ absent: [2] });
    const time = state.time - 1000 * secondsAgo;
    const changed = {
      ...state,
      links: state.links?.map((link) =>
        link.node.id === 2 ? { ...link, connected } : link,
      ),
      events: [{ ...departure, time }],
      membershipStats: [
        {
          node,
          joins: 0,
          leaves: 1,
          lastFailureAt: time,
          failureAgeSeconds: secondsAgo,
        },
      ],
    };
    return ['CorosyncNodeMissing', 'CorosyncNodeVanished']
      .flatMap((id) => findProblems(changed, id))
      .map(({ cause, command }) => `${cause}: ${command}`);
  };
  const CONNECTED = expect.stringMatching(
    /^node2 is connected, but not in the membership.*: journalctl -u corosync -n 30$/,
  );

  test('is not taken for switched off after a crash', () => {
    const crash = { kind: 'loss', node, resources: [] };
    expect(explain(crash, 60)).toEqual([CONNECTED, CONNECTED]);
    expect(explain(crash, 60, false).join()).toMatch(/console.*console/);
  });

  test('counts as connected after a clean stop once knet would have noticed that', () => {
    const stop = {
      kind: 'membership',
      joined: [],
      left: [node],
      ...CLEAN_SHUTDOWN_MARKER,
    };
    expect(explain(stop, 1)[0]).toContain('systemctl status corosync');
    expect(explain(stop, 60)[0]).toEqual(CONNECTED);
  });
});
