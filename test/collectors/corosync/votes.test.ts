import { expect, test } from 'vitest';
import type { Configuration } from '../../../exporter/collectors/corosync/config.ts';
import {
  canSplit,
  hasQuorumWithout,
} from '../../../exporter/collectors/corosync/votequorum.ts';
import { listProblems } from '../../../exporter/health/evaluate.ts';
import { describeResourceManagers } from '../../../exporter/health/resource-managers.ts';
import { VotequorumFlag as Flag } from '../../../src/index.ts';
import { buildCluster, buildPacemaker, resource } from '../../support/states.ts';

/** What the cluster can lose: one answer a node. */
const answers = (...options: Parameters<typeof buildCluster>) => {
  const state = buildCluster(...options);
  return state.configuration?.nodes.map(({ id }) => hasQuorumWithout(state, id));
};

test('a majority of the votes has to remain', () => {
  expect(answers({ nodes: [1, 1, 1] })).toEqual([true, true, true]);
  expect(answers({ nodes: [2, 1, 1] })).toEqual([false, true, true]);
  expect(answers({ nodes: [1, 1] })).toEqual([false, false]);
  expect(answers({ nodes: [1, 0] })).toEqual([false, true]);
});

test('a node that is gone cannot be lost again', () => {
  expect(answers({ nodes: [1, 1, 1], absent: [3] })).toEqual([false, false, true]);
  expect(answers({ nodes: [1, 1, 1], absent: [2, 3] })).toEqual([false, false, false]);
});

test('with two_node, one of two nodes is enough', () => {
  const flags = Flag.VOTEQUORUM_INFO_TWONODE;
  expect(answers({ nodes: [1, 1], flags, needed: 1 })).toEqual([true, true]);
  expect(answers({ nodes: [1, 1], flags, needed: 1, absent: [2] })).toEqual([
    false,
    true,
  ]);
});

test('a quorum device that votes here also votes for the others', () => {
  const flags = Flag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
  expect(answers({ nodes: [1, 1], flags, device: 1 })).toEqual([true, true]);
  expect(answers({ nodes: [1, 1], device: 1 })).toEqual([false, false]);
  // The algorithm lms gives it a vote less than there are nodes.
  expect(answers({ nodes: [1, 1, 1], flags, device: 2, absent: [3] })).toEqual([
    true,
    true,
    true,
  ]);
});

test.each(['node2', '192.0.2.0'])(
  'a node with the server of the quorum device takes its vote along: %s',
  (deviceHost) => {
    const flags = Flag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
    const state = buildCluster({ nodes: [1, 1], flags, device: 1 });
    const nodes = state.configuration?.nodes.map((node) =>
      node.id === 2 ? node : { ...node, links: [] },
    );
    const configuration = {
      ...state.configuration,
      nodes,
      deviceHost,
    } as Configuration;
    const own = { ...state, configuration };
    expect([1, 2].map((id) => hasQuorumWithout(own, id))).toEqual([true, false]);
  },
);

test('after last_man_standing has lowered it, quorum needs fewer votes', () => {
  const flags = Flag.VOTEQUORUM_INFO_LAST_MAN_STANDING;
  expect(answers({ nodes: [1, 1, 1, 1, 1], flags, absent: [4, 5] })).toEqual([
    false,
    false,
    false,
    true,
    true,
  ]);
  expect(
    answers({ nodes: [1, 1, 1, 1, 1], flags, absent: [4, 5], needed: 2 })?.[0],
  ).toBe(true);
});

test('with auto_tie_breaker, half of the votes is enough for the side that has the preferred node', () => {
  const flags = Flag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER;
  const without = (nodes: number[], tieBreaker: string, absent: number[] = []) => {
    const state = buildCluster({ nodes, flags, absent });
    const configuration = { ...(state.configuration as Configuration), tieBreaker };
    return nodes.map((_, i) => hasQuorumWithout({ ...state, configuration }, i + 1));
  };
  expect(answers({ nodes: [1, 1], flags })).toEqual([false, true]);
  expect(without([1, 1], 'highest')).toEqual([true, false]);
  expect(without([1, 1, 1, 1], 'lowest')).toEqual([true, true, true, true]);
  expect(without([1, 1, 1, 1], '4 2 3', [4])).toEqual([true, false, true, true]);
  expect(without([1, 1, 1, 1], '4', [4])).toEqual([false, false, false, true]);
});

test('nobody knows about votes that differ from corosync.conf', () => {
  expect(answers({ nodes: [1, 1, 1], total: 5 })).toEqual([true, undefined, undefined]);
  expect(hasQuorumWithout({ ...buildCluster(), votes: undefined }, 1)).toBeUndefined();
});

test('expected votes are too low if two parts of the cluster could have quorum', () => {
  const isLow = (nodes: number, expected: number, options = {}) => {
    const needed = Math.floor(expected / 2) + 1;
    return canSplit(buildCluster({ nodes, needed, ...options }));
  };
  expect([3, 2, 1].map((expected) => isLow(3, expected))).toEqual([false, false, true]);
  expect([5, 4, 3].map((expected) => isLow(5, expected))).toEqual([false, false, true]);
  // Corosync has started with a quorum device, and without the third node.
  expect(isLow(3, 3, { device: 1 })).toBe(false);
  // Corosync itself lowers them.
  const flags = Flag.VOTEQUORUM_INFO_LAST_MAN_STANDING;
  expect(isLow(5, 3, { flags })).toBe(false);
});

test('expected votes in corosync.conf count again after a restart, although they have risen since', () => {
  const said = (nodes: number, expectedVotes: number, options = {}) => {
    const state = buildCluster({ nodes, ...options });
    const configuration = { ...(state.configuration as Configuration), expectedVotes };
    return listProblems({ ...state, configuration })
      .filter(({ what }) => what === 'expects too few votes')
      .map(({ why }) => why);
  };
  expect(said(2, 1)).toEqual([
    'after a restart, 1 of 2 are enough for quorum, so two parts of the cluster could have it',
  ]);
  expect([said(4, 3), said(3, 2), said(3, 0)].map(({ length }) => length)).toEqual([
    1, 0, 0,
  ]);
  const flags = Flag.VOTEQUORUM_INFO_TWONODE;
  expect(said(2, 1, { flags, needed: 1 })).toEqual([]);
});

test('two_node is for two nodes', () => {
  const flags = Flag.VOTEQUORUM_INFO_TWONODE;
  const problems = (nodes: number) =>
    listProblems(buildCluster({ nodes, flags, needed: 1 }));
  expect(problems(3)).toContainEqual(
    expect.objectContaining({ what: 'expects too few votes' }),
  );
  expect(problems(2)).toEqual([]);
});

test('without a list of nodes, one that was replaced does not count for two_node', () => {
  const flags = Flag.VOTEQUORUM_INFO_TWONODE;
  const state = buildCluster({ nodes: 3, absent: [3], flags, needed: 1 });
  const configuration = {
    ...(state.configuration as Configuration),
    hasNodeList: false,
    expectedVotes: 2,
  };
  const found = listProblems({ ...state, configuration }).map(({ what }) => what);
  expect(found).not.toContain('expects too few votes');
});

test('a missing node that nobody fences, and that has quorum alone, runs everything twice', () => {
  const flags = Flag.VOTEQUORUM_INFO_TWONODE;
  const web = [resource('web', ['node1'])];
  const said = (options: Parameters<typeof buildCluster>[0], fencing = false) =>
    listProblems(
      buildCluster({
        pacemaker: buildPacemaker(web, { fencing }, 2),
        absent: [2],
        ...options,
      }),
    ).some(
      ({ what, severity }) =>
        `${severity} ${what}` === 'critical might run the same services',
    );
  expect(said({ nodes: 2, flags, needed: 1 })).toBe(true);
  expect(said({ nodes: 2, flags, needed: 1 }, true)).toBe(false);
  expect(said({ nodes: 3 })).toBe(false);
  // Somebody has stopped it.
  const goodbye = {
    time: 1,
    kind: 'membership',
    joined: [],
    left: [{ id: 2, name: 'node2' }],
    goodbye: 'corosync',
  };
  expect(said({ nodes: 2, flags, needed: 1, changes: [goodbye as never] })).toBe(false);
});

test('guests of Proxmox VE run twice after somebody has lowered the expected votes', () => {
  const pacemaker = buildPacemaker([resource('vm:100', ['node1'])]);
  const state = buildCluster({ absent: [2, 3], needed: 1, pacemaker });
  const manager = {
    ...describeResourceManagers(state),
    watchdog: 'It resets this node.',
  };
  const twice = expect.objectContaining({ what: 'might run the same services' });
  expect(listProblems(state, manager)).toContainEqual(twice);
  expect(listProblems(state, { ...manager, services: [] })).not.toContainEqual(twice);
});

test('a node that lost quorum says which votes are missing, and what to type', () => {
  const first = (options: Parameters<typeof buildCluster>[0]) =>
    listProblems(buildCluster(options))[0];
  expect(first({ nodes: 2, device: 1, absent: [2] })?.why).toContain(
    'it does not hear node2 and the quorum device',
  );
  expect(first({ nodes: 3, needed: 4 })?.why).toContain('all nodes are here');
  const views = { 1: { quorate: false, unread: ['mcastport'] } };
  expect(first({ absent: [2, 3] })?.command).toMatch(/^diff /);
  expect(first({ absent: [2, 3], views })?.command).toMatch(
    /^systemctl restart corosync /,
  );
});
