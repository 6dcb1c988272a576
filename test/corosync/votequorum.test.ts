import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { corosyncCollector } from '../../exporter/collectors/corosync/collector.ts';
import type { RunningCorosyncConfig } from '../../exporter/corosync/config.ts';
import { findLowestNodeWithExporter } from '../../exporter/corosync/membership.ts';
import {
  countSpareVotes,
  keepsQuorumWithoutNode,
} from '../../exporter/corosync/votequorum.ts';
import { getCombinedResourceManagerState } from '../../exporter/health/resource-managers.ts';
import { runChecks } from '../../exporter/health/run-checks.ts';
import type { ClusterState } from '../../exporter/health/state.ts';
import { CLEAN_SHUTDOWN_MARKER } from '../../exporter/model/event.ts';
import { describeQuorum } from '../../exporter/status/summary.ts';
import { VotequorumFlag as Flag } from '../../src/index.ts';
import { runCollectorChecks } from '../collectors/run-collector-checks.ts';
import { buildCluster, buildPacemaker, buildResource } from '../support/states.ts';
import { findProblems, listCheckIds } from './find-problems.ts';

/** Returns, for each node, whether the others would keep quorum without it. */
const predictQuorum = (...options: Parameters<typeof buildCluster>) => {
  const state = buildCluster(...options);
  return state.configuration?.nodes.map(({ id }) => keepsQuorumWithoutNode(state, id));
};

test('quorum survives a failure only if a majority of the votes remains', () => {
  expect(predictQuorum({ nodes: [1, 1, 1] })).toEqual([true, true, true]);
  expect(predictQuorum({ nodes: [2, 1, 1] })).toEqual([false, true, true]);
  expect(predictQuorum({ nodes: [1, 1] })).toEqual([false, false]);
  expect(predictQuorum({ nodes: [1, 0] })).toEqual([false, true]);
});

test('the failure of a node that is already offline changes nothing', () => {
  expect(predictQuorum({ nodes: [1, 1, 1], absent: [3] })).toEqual([
    false,
    false,
    true,
  ]);
  expect(predictQuorum({ nodes: [1, 1, 1], absent: [2, 3] })).toEqual([
    false,
    false,
    false,
  ]);
});

test('with two_node, one of two nodes is enough', () => {
  const flags = Flag.VOTEQUORUM_INFO_TWONODE;
  expect(predictQuorum({ nodes: [1, 1], flags, needed: 1 })).toEqual([true, true]);
  expect(predictQuorum({ nodes: [1, 1], flags, needed: 1, absent: [2] })).toEqual([
    false,
    true,
  ]);
});

test('the votes of a quorum device count only while it casts them', () => {
  const flags = Flag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
  expect(predictQuorum({ nodes: [1, 1], flags, device: 1 })).toEqual([true, true]);
  expect(predictQuorum({ nodes: [1, 1], device: 1 })).toEqual([false, false]);
  // With the lms algorithm, the device has one vote less than there are nodes.
  expect(predictQuorum({ nodes: [1, 1, 1], flags, device: 2, absent: [3] })).toEqual([
    true,
    true,
    true,
  ]);
});

test.each(['node2', '192.0.2.0'])(
  'the vote of the quorum device is lost with the node that runs its server: %s',
  (deviceHost) => {
    const flags = Flag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
    const state = buildCluster({ nodes: [1, 1], flags, device: 1 });
    const nodes = state.configuration?.nodes.map((node) =>
      node.id === 2 ? node : { ...node, links: [] },
    );
    const configuration = {
      ...state.configuration,
      nodes,
      qnetdHost: deviceHost,
    } as RunningCorosyncConfig;
    const own = { ...state, configuration };
    expect([1, 2].map((id) => keepsQuorumWithoutNode(own, id))).toEqual([true, false]);
  },
);

test('last_man_standing helps only after it has lowered the votes needed', () => {
  const flags = Flag.VOTEQUORUM_INFO_LAST_MAN_STANDING;
  expect(predictQuorum({ nodes: [1, 1, 1, 1, 1], flags, absent: [4, 5] })).toEqual([
    false,
    false,
    false,
    true,
    true,
  ]);
  expect(
    predictQuorum({ nodes: [1, 1, 1, 1, 1], flags, absent: [4, 5], needed: 2 })?.[0],
  ).toBe(true);
});

test('with auto_tie_breaker, half of the votes is enough for the side that has the preferred node', () => {
  const flags = Flag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER;
  const without = (nodes: number[], tieBreaker: string, absent: number[] = []) => {
    const state = buildCluster({ nodes, flags, absent });
    const configuration: RunningCorosyncConfig = {
      ...(state.configuration as RunningCorosyncConfig),
      autoTieBreakerNode: tieBreaker,
    };
    return nodes.map((_, i) =>
      keepsQuorumWithoutNode({ ...state, configuration }, i + 1),
    );
  };
  expect(predictQuorum({ nodes: [1, 1], flags })).toEqual([false, true]);
  expect(without([1, 1], 'highest')).toEqual([true, false]);
  expect(without([1, 1, 1, 1], 'lowest')).toEqual([true, true, true, true]);
  expect(without([1, 1, 1, 1], '4 2 3', [4])).toEqual([true, false, true, true]);
  expect(without([1, 1, 1, 1], '4', [4])).toEqual([false, false, false, true]);
});

test('an unconfirmed tie breaker is still needed, and any other node may be', () => {
  const state = buildCluster({
    nodes: 2,
    flags: Flag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER,
  });
  const configuration = { ...state.configuration, isTieBreakerUnconfirmed: true };
  expect(
    [1, 2].map((id) => keepsQuorumWithoutNode({ ...state, configuration }, id)),
  ).toEqual([false, undefined]);
});

test('the result is unknown if the current votes differ from corosync.conf', () => {
  expect(predictQuorum({ nodes: [1, 1, 1], total: 5 })).toEqual([
    true,
    undefined,
    undefined,
  ]);
  expect(
    keepsQuorumWithoutNode({ ...buildCluster(), votes: undefined }, 1),
  ).toBeUndefined();
});

test.each(['votes', 'members', 'configuration'])(
  'a tie is not decided without the %s',
  (name) => {
    const flags = Flag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER;
    const state = { ...buildCluster({ nodes: 2, flags }), [name]: undefined };
    expect(keepsQuorumWithoutNode(state, 1)).toBeUndefined();
  },
);

test('auto_tie_breaker does not help a side with less than half of the votes', () => {
  const flags = Flag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER;
  expect(predictQuorum({ nodes: [1, 3], flags })).toEqual([true, false]);
});

test('with master_wins, it is unknown whether a minority keeps quorum', () => {
  const flags = Flag.VOTEQUORUM_INFO_QDEVICE_MASTER_WINS;
  expect(predictQuorum({ nodes: [2, 1], flags })).toEqual([undefined, true]);
});

test('master_wins does not help if the server of the quorum device fails with the node', () => {
  const flags =
    Flag.VOTEQUORUM_INFO_QDEVICE_MASTER_WINS | Flag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
  const state = buildCluster({ nodes: 2, flags, device: 1 });
  const configuration = { ...state.configuration, qnetdHost: 'node2' };
  expect(keepsQuorumWithoutNode({ ...state, configuration }, 2)).toBe(false);
});

test('the local node counts with the votes that were set by hand', () => {
  const state = buildCluster({ nodes: 3, total: 5, needed: 3 });
  const votes = state.votes && { ...state.votes, nodeVotes: 3 };
  expect(keepsQuorumWithoutNode({ ...state, votes }, 1)).toBe(false);
});

test('there are spare votes only if any member may fail, and all can write their state', () => {
  const count = (options: Parameters<typeof buildCluster>[0]) =>
    countSpareVotes(buildCluster(options));
  const report = (isStateDirWritable?: boolean) => ({
    quorate: true,
    isStateDirWritable,
  });
  expect(count({ nodes: 5, peerReports: { 1: report(true), 2: report() } })).toBe(2);
  expect(count({ peerReports: { 1: report(true), 2: report(false) } })).toBeUndefined();
  expect(count({ nodes: [2, 1, 1] })).toBeUndefined();
  expect(count({ votes: undefined })).toBeUndefined();
});

const LAST_MAN = Flag.VOTEQUORUM_INFO_LAST_MAN_STANDING;
const WAIT_FOR_ALL = Flag.VOTEQUORUM_INFO_WAIT_FOR_ALL;
/** Corosync enables wait_for_all with two_node. */
const TWO_NODE = Flag.VOTEQUORUM_INFO_TWONODE | WAIT_FOR_ALL;

test('without a nodelist, the expected votes of corosync.conf show whether they were lowered', () => {
  const state = buildCluster({ nodes: 3, absent: [2, 3], needed: 1 });
  const configuration = {
    ...(state.configuration as RunningCorosyncConfig),
    hasNodeList: false,
    expectedVotes: 3,
  };
  expect(listCheckIds({ ...state, configuration })).toContain(
    'CorosyncExpectedVotesTooLow',
  );
});

test('expected votes are too low if two partitions could have quorum', () => {
  const isLow = (nodes: number, expected: number, options = {}) => {
    const needed = Math.floor(expected / 2) + 1;
    // Corosync never expects fewer votes than its members have.
    const absent = [1, 2, 3, 4, 5].slice(expected, nodes);
    return listCheckIds(buildCluster({ nodes, absent, needed, ...options })).includes(
      'CorosyncExpectedVotesTooLow',
    );
  };
  expect([3, 2, 1].map((expected) => isLow(3, expected))).toEqual([false, false, true]);
  expect([5, 4, 3].map((expected) => isLow(5, expected))).toEqual([false, false, true]);
  // Corosync has started with a quorum device, and without the third node.
  expect(isLow(3, 3, { device: 1, absent: [3] })).toBe(false);
  // With last_man_standing, Corosync lowers the expected votes by design.
  const flags = Flag.VOTEQUORUM_INFO_LAST_MAN_STANDING;
  expect(isLow(5, 3, { flags })).toBe(false);
});

test('a low expected_votes in corosync.conf is reported, because it applies again after a restart', () => {
  const listCauses = (nodes: number, expectedVotes: number, options = {}) => {
    const state = buildCluster({ nodes, ...options });
    const configuration = {
      ...(state.configuration as RunningCorosyncConfig),
      expectedVotes,
    };
    return findProblems({ ...state, configuration }, 'CorosyncExpectedVotesTooLow').map(
      ({ cause }) => cause,
    );
  };
  expect(listCauses(2, 1)).toEqual([
    'after a restart, quorum needs only 1 of 2 votes (expected_votes: 1)',
  ]);
  expect(
    [listCauses(4, 3), listCauses(3, 2), listCauses(3, 0)].map(({ length }) => length),
  ).toEqual([1, 0, 0]);
  const flags = Flag.VOTEQUORUM_INFO_TWONODE;
  expect(listCauses(2, 1, { flags, needed: 1 })).toEqual([]);
  expect(listCauses(2, 1, { flags: LAST_MAN })).toHaveLength(1);
  expect(listCauses(2, 1, { flags: Flag.VOTEQUORUM_INFO_ALLOW_DOWNSCALE })).toEqual([]);
});

// `needed` is the quorum that Corosync 3.1.7 reports.
test.each([
  [{ nodes: 2, needed: 1 }, false],
  [{ nodes: 3, needed: 2 }, true],
  [{ nodes: 3, absent: [3], needed: 1 }, true],
  [{ nodes: 4, needed: 3 }, true],
  [{ nodes: 4, absent: [4], needed: 3 }, true],
])('two_node with %j is a problem: %s', (options, isProblem) => {
  for (const flags of [TWO_NODE, TWO_NODE | LAST_MAN]) {
    const found = listCheckIds(buildCluster({ ...options, flags }));
    expect(found.includes('CorosyncExpectedVotesTooLow')).toBe(isProblem);
  }
});

test('without a nodelist, a replaced node does not count as a third node for two_node', () => {
  const flags = Flag.VOTEQUORUM_INFO_TWONODE;
  const state = buildCluster({ nodes: 3, absent: [3], flags, needed: 1 });
  const configuration = {
    ...(state.configuration as RunningCorosyncConfig),
    hasNodeList: false,
    expectedVotes: 2,
  };
  const found = listCheckIds({ ...state, configuration });
  expect(found).not.toContain('CorosyncExpectedVotesTooLow');
  const withThirdMember = { ...buildCluster({ flags }), configuration };
  expect(listCheckIds(withThirdMember)).toContain('CorosyncExpectedVotesTooLow');
});

/** Builds a cluster with these votes, in which `auto_tie_breaker` is in effect. */
function buildWithTieBreaker(
  nodes: number[],
  autoTieBreakerNode = 'lowest',
  options = {},
) {
  const flags =
    Flag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER | Flag.VOTEQUORUM_INFO_WAIT_FOR_ALL;
  const state = buildCluster({ nodes, flags, ...options });
  const configuration = {
    ...(state.configuration as RunningCorosyncConfig),
    autoTieBreakerNode,
  };
  return { ...state, configuration };
}

const findLowVotes = (state: ClusterState) =>
  findProblems(state, 'CorosyncExpectedVotesTooLow');

test('a tie breaker that gives quorum to a minority is reported, and refuses no reboot', () => {
  const state = buildWithTieBreaker([1, 2]);
  const configuration = { ...state.configuration, expectedVotes: 3 };
  expect(findLowVotes({ ...state, configuration })).toMatchObject([
    {
      cause:
        'after a split, auto_tie_breaker can give quorum to the side of node1 with 1 of 3 votes, while the other side has a majority',
      blocksRebootOf: [],
    },
  ]);
  expect(
    findLowVotes(buildWithTieBreaker([1, 2], 'lowest', { absent: [1] })),
  ).toHaveLength(1);
  expect(findLowVotes(buildWithTieBreaker([1, 2], 'highest'))).toEqual([]);
  expect(findLowVotes(buildWithTieBreaker([1, 1, 1]))).toEqual([]);
  expect(findLowVotes(buildWithTieBreaker([1, 2], '7 8'))).toEqual([]);
  expect(findLowVotes(buildWithTieBreaker([1, 2], 'lowest', { flags: 0 }))).toEqual([]);
});

test('the tie breaker is reported exactly if some split leaves both sides with quorum', async () => {
  /** Tries every split with the conditions of are_we_quorate() in Corosync's votequorum.c. */
  const hasTwoQuorums = (nodes: number[], tieBreakerIndex: number): boolean => {
    const expected = nodes.reduce((sum, votes) => sum + votes, 0);
    const quorum = Math.floor((expected + 2) / 2);
    const isQuorate = (side: number): boolean => {
      const members = nodes.filter((_, index) => side & (1 << index));
      const total = members.reduce((sum, votes) => sum + votes, 0);
      const winsTie =
        total === Math.floor(expected / 2) &&
        nodes.length - members.length < quorum &&
        (side & (1 << tieBreakerIndex)) !== 0;
      return total >= quorum || winsTie;
    };
    return Array.from({ length: 2 ** nodes.length }).some(
      (_, side) => isQuorate(side) && isQuorate(~side),
    );
  };
  const clusters = fc.tuple(
    fc.array(fc.nat(4), { minLength: 2, maxLength: 6 }),
    fc.nat(),
  );
  for (const [nodes, choice] of await fc.sample(clusters, { seed: 1, numRuns: 300 })) {
    const index = choice % nodes.length;
    const problems = findLowVotes(buildWithTieBreaker(nodes, `9 ${index + 1}`));
    expect(problems.length > 0, `${nodes}, node${index + 1}`).toBe(
      hasTwoQuorums(nodes, index),
    );
  }
});

test('the tie breaker is judged with the votes that last_man_standing has left', () => {
  const flags =
    Flag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER |
    Flag.VOTEQUORUM_INFO_WAIT_FOR_ALL |
    LAST_MAN;
  expect(findLowVotes(buildWithTieBreaker([1, 2, 1], 'lowest', { flags }))).toEqual([]);
  const state = buildWithTieBreaker([1, 2, 1], 'lowest', {
    flags,
    absent: [3],
    needed: 2,
  });
  const votes = state.votes && { ...state.votes, nodeExpectedVotes: 3 };
  expect(findLowVotes({ ...state, votes })).toHaveLength(1);
});

test('a tie breaker among billions of votes is reported without a search', () => {
  expect(findLowVotes(buildWithTieBreaker([2e9, 2e9 + 1]))).toHaveLength(1);
});

test('an unreachable node that keeps quorum and is not fenced is a split-brain risk', () => {
  const flags = Flag.VOTEQUORUM_INFO_TWONODE;
  const web = [buildResource('web', ['node1'])];
  const hasRisk = (options: Parameters<typeof buildCluster>[0], fencing = false) =>
    findProblems(
      buildCluster({
        pacemaker: buildPacemaker(web, { fencingEnabled: fencing }, 2),
        absent: [2],
        ...options,
      }),
      'CorosyncSplitBrainRisk',
    ).some(({ severity }) => severity === 'critical');
  expect(hasRisk({ nodes: 2, flags, needed: 1 })).toBe(true);
  expect(hasRisk({ nodes: 2, flags, needed: 1 }, true)).toBe(false);
  expect(hasRisk({ nodes: 3 })).toBe(false);
  const ignoring = buildPacemaker(web, {
    fencingEnabled: false,
    noQuorumPolicy: 'ignore',
  });
  expect(hasRisk({ pacemaker: ignoring, votes: undefined })).toBe(true);
  expect(hasRisk({ nodes: 2, flags: TWO_NODE | LAST_MAN, needed: 1 })).toBe(true);
  expect(hasRisk({ nodes: 4, flags: TWO_NODE, needed: 3 })).toBe(true);
  // With last_man_standing, the other side has kept its higher number of expected votes.
  expect(hasRisk({ nodes: 4, absent: [3, 4], flags: LAST_MAN, needed: 2 })).toBe(false);
  const lastTwo = { nodes: 5, absent: [3, 4, 5], needed: 2 };
  expect(hasRisk({ ...lastTwo, flags: LAST_MAN })).toBe(true);
  expect(hasRisk({ ...lastTwo, flags: LAST_MAN | WAIT_FOR_ALL })).toBe(false);
  // A node that was shut down cleanly runs no services.
  const shutdown = {
    time: 1,
    kind: 'membership',
    joined: [],
    left: [{ id: 2, name: 'node2' }],
    ...CLEAN_SHUTDOWN_MARKER,
  };
  expect(hasRisk({ nodes: 2, flags, needed: 1, events: [shutdown as never] })).toBe(
    false,
  );
  // It has been a member since.
  const events = [{ ...shutdown, until: 2 } as never];
  expect(hasRisk({ nodes: 2, flags, needed: 1, events })).toBe(true);
});

test('a watchdog does not prevent a split brain after the expected votes were lowered', () => {
  const pacemaker = buildPacemaker([buildResource('vm:100', ['node1'])]);
  const state = buildCluster({ absent: [2, 3], needed: 1, pacemaker });
  const manager = {
    ...getCombinedResourceManagerState(state),
    watchdog: 'It resets this node.',
  };
  const listIds = (services: typeof manager.services) =>
    Array.from(
      runChecks([corosyncCollector], state, { ...manager, services }).failing,
      ({ check }) => check.id,
    );
  expect(listIds(manager.services)).toContain('CorosyncSplitBrainRisk');
  expect(listIds([])).not.toContain('CorosyncSplitBrainRisk');
});

test('a node that quorum depends on is reported with the votes needed and remaining', () => {
  const problems = findProblems(
    buildCluster({ absent: [3] }),
    'CorosyncOneVoteFromQuorumLoss',
  );
  const cause = '2 votes are needed, and 1 would remain';
  expect(problems).toMatchObject([
    { labels: { node: 'node1' }, cause, forSeconds: 300, blocksRebootOf: ['node1'] },
    { labels: { node: 'node2' }, cause, forSeconds: 300, owners: ['node2'] },
  ]);
});

test('a node that has most of the votes is a note, unless missing votes make it necessary', () => {
  const listDelays = (weights: readonly number[], absent: number[], quorum: number) => {
    const state = buildCluster({ nodes: weights.length, absent });
    const { configuration, votes } = state;
    if (!configuration || !votes) throw new Error('The cluster has no votes');
    const nodes = configuration.nodes.map((node, i) => ({
      ...node,
      votes: weights[i] ?? 1,
    }));
    const nodeExpectedVotes = weights.reduce((sum, each) => sum + each);
    const totalVotes = nodeExpectedVotes - absent.length;
    return findProblems(
      {
        ...state,
        configuration: { ...configuration, nodes },
        votes: {
          ...votes,
          nodeExpectedVotes,
          highestExpected: nodeExpectedVotes,
          nodeVotes: weights[0] ?? 1,
          totalVotes,
          quorum,
        },
      },
      'CorosyncOneVoteFromQuorumLoss',
    ).map(({ labels, forSeconds }) => [labels.node, forSeconds]);
  };
  expect(listDelays([2, 1], [], 2)).toEqual([['node1', Infinity]]);
  expect(listDelays([2, 1, 1], [3], 3)).toEqual([
    ['node1', Infinity],
    ['node2', 300],
  ]);
});

test('a node that alone has the vote of the quorum device warns that it must not fail', () => {
  const flags = Flag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
  const state = {
    ...buildCluster({ nodes: 2, device: 1, flags }),
    totalVotesAtPeer: 2,
  };
  expect(findProblems(state, 'CorosyncOneVoteFromQuorumLoss')).toMatchObject([
    { labels: { node: 'node1' }, forSeconds: 300, owners: ['node1'] },
  ]);
  expect(describeQuorum(state)).toContain('cannot lose another vote');
});

test('a vote of the quorum device that a peer lacks is not to spare', () => {
  const flags = Flag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
  const state = buildCluster({ nodes: 4, device: 1, flags });
  expect(countSpareVotes(state)).toBe(2);
  expect(countSpareVotes({ ...state, totalVotesAtPeer: 4 })).toBe(1);
});

test('in a cluster that never has a spare vote, that problem is informational', () => {
  const [problem] = findProblems(
    buildCluster({ nodes: 2 }),
    'CorosyncOneVoteFromQuorumLoss',
  );
  expect(problem).toMatchObject({
    severity: 'info',
    forSeconds: Infinity,
    blocksRebootOf: ['node1'],
  });
});

test('the vote of the quorum device is unknown, not missing, if votequorum does not respond', () => {
  const state = buildCluster({ nodes: 2, device: 1 });
  expect(listCheckIds(state)).toContain('CorosyncQdeviceNotVoting');
  const withoutVotes = { ...state, votes: undefined };
  expect(listCheckIds(withoutVotes)).not.toContain('CorosyncQdeviceNotVoting');
  expect(runCollectorChecks(corosyncCollector, withoutVotes).unknownIds).toContain(
    'CorosyncQdeviceNotVoting',
  );
});

test.each([
  ['the votes differ from corosync.conf', { total: 5 }, ['node2', 'node3']],
  ['votequorum does not respond', { votes: undefined }, ['node1', 'node2', 'node3']],
  ['quorum is changing', { total: 5, quorum: undefined }, ['node2', 'node3']],
  ['there is no quorum provider', { votes: undefined, quorum: undefined }, []],
])('if %s, the margin of quorum is unknown for some nodes', (_, options, names) => {
  const state = buildCluster(options);
  const { failing } = runChecks([corosyncCollector], state, state.manager);
  expect(
    failing
      .filter(({ check }) => check.id === 'CorosyncQuorumMarginUnknown')
      .flatMap(({ blocksRebootOf }) => blocksRebootOf),
  ).toEqual(names);
});

const group = (name: string, count = 1) => ({ name, members: { 1: count, 2: 0 } });

test.each([
  ['nothing needs quorum', {}, {}, false],
  [
    'a group is empty',
    { groups: [group('crmd'), group('dlm:controld', 0)] },
    {},
    false,
  ],
  ['one node uses DLM', { groups: [group('crmd'), group('dlm:controld')] }, {}, true],
  ['the groups are unknown', { groups: undefined }, {}, true],
  ['there is a third node', { nodes: 3, absent: [3] }, {}, true],
  ['there is a watchdog', {}, { watchdog: 'It resets this node.' }, true],
  ['Pacemaker needs quorum', {}, { ignoresQuorum: false }, true],
])(
  'one of two nodes may reboot only if quorum does not matter: %s',
  (_, options, manager, isBlocked) => {
    const state = buildCluster({
      nodes: 2,
      groups: [group('crmd'), group('corosync-exporter')],
      ...options,
    });
    const { failing } = runChecks([corosyncCollector], state, {
      services: [],
      nodes: [],
      ignoresQuorum: true,
      ...manager,
    });
    expect(
      failing.find(({ check }) => check.id === 'CorosyncOneVoteFromQuorumLoss')
        ?.blocksRebootOf,
    ).toEqual(isBlocked ? ['node1'] : []);
  },
);

test('a node that runs the server of the quorum device raises an alert', () => {
  const flags = Flag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
  const state = buildCluster({ nodes: 2, flags, device: 1 });
  const configuration = {
    ...(state.configuration as RunningCorosyncConfig),
    qnetdHost: 'node2',
  };
  expect(
    findProblems({ ...state, configuration }, 'CorosyncOneVoteFromQuorumLoss'),
  ).toMatchObject([{ labels: { node: 'node2' }, forSeconds: 300 }]);
});

test('the member with the lowest ID and an exporter speaks for the others', () => {
  const report = { quorate: true };
  const state = buildCluster({
    nodes: 5,
    absent: [1],
    peerReports: { 1: report, 3: report, 4: report },
  });
  const configuration = {
    ...(state.configuration as RunningCorosyncConfig),
    nodes: state.configuration?.nodes.toReversed() ?? [],
  };
  expect(findLowestNodeWithExporter({ ...state, configuration })?.id).toBe(3);
  expect(findLowestNodeWithExporter(state, { id: 3, name: 'node3' })?.id).toBe(4);
});
