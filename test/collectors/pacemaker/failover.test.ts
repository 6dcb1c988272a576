import { expect, test } from 'vitest';
import { parseSimulatedObstacles } from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import {
  findFailoverBlockers,
  type NodeFailureSimulationResult,
} from '../../../exporter/collectors/pacemaker/services/failover.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import {
  buildPacemaker,
  buildPacemakerNode,
  buildResource,
} from '../../support/states.ts';

const listNotReady = (state: PacemakerState, simulation: NodeFailureSimulationResult) =>
  findFailoverBlockers(state, simulation).flatMap(({ resources }) => resources);
const now = buildPacemaker([
  buildResource('db', ['node1']),
  buildResource('vip', ['node1']),
]);
const describeBlockers = (reason: string, more = {}) => {
  const causes = parseSimulatedObstacles(
    `<reason resource="db" ${reason}/><reason resource="vip" ${reason}/>`,
  );
  const simulation = { node: 'node1', causes, quorate: true, ...more };
  return findFailoverBlockers(now, simulation).map(
    ({ resources, cause, isIntentional }) =>
      [resources.join(), cause, isIntentional && 'intentional']
        .filter(Boolean)
        .join(': '),
  );
};

test('resources with the same cause share one blocker', () => {
  expect(describeBlockers('kind="standby" name="node2" nodes="node2"')).toEqual([
    'db,vip: node2 is in standby',
  ]);
  expect(describeBlockers('kind="ban" name="db" nodes="node2"')).toEqual([
    'db: db is banned from node2',
    'vip: waiting for db (db is banned from node2)',
  ]);
  expect(
    describeBlockers('kind="constraint" name="db" detail="not-on-2" nodes="node2"')[0],
  ).toMatch(/^db: constraint .*: intentional$/);
  expect(describeBlockers('kind="ban"', { quorate: false })).toEqual([
    'db,vip: the other nodes would lose quorum',
  ]);
});

test('a node in maintenance would be fenced, but its resources would start much later', () => {
  expect(describeBlockers('kind="maintenance" name="node1" nodes="node1"')[0]).toMatch(
    /would fence it, .* 15 minutes/,
  );
});

test('without quorum nothing fails over unless Pacemaker ignores quorum, and freeze keeps clones running', () => {
  const listNotReadyWith = (withoutQuorum: string) => {
    const state = buildPacemaker(
      [buildResource('vip', ['node1']), buildResource('ping', ['node1', 'node2'])],
      { noQuorumPolicy: withoutQuorum },
    );
    const simulation = { node: 'node1', causes: new Map(), quorate: false };
    return listNotReady(state, simulation);
  };
  expect(listNotReadyWith('stop')).toEqual(['vip', 'ping']);
  expect(listNotReadyWith('freeze')).toEqual(['vip']);
  expect(listNotReadyWith('ignore')).toEqual([]);
});

test.each([
  ['is being recovered', {}, []],
  ['is unmanaged', { managed: false }, ['web']],
  [
    'is an unmanaged second copy',
    { managed: false, duplicates: ['node1', 'node2'] },
    [],
  ],
])(
  'a failed instance is no substitute if it stays failed: one that %s',
  (_, more, notReady) => {
    const active = [
      { node: 'node1', promoted: false },
      { node: 'node2', promoted: false, failed: true },
    ];
    const state = buildPacemaker([buildResource('web', [], { ...more, active })]);
    const simulation = { node: 'node1', causes: new Map(), quorate: true };
    expect(listNotReady(state, simulation)).toEqual(notReady);
  },
);

test('a database fails over only if it can be promoted on another node', () => {
  const state = buildPacemaker([
    buildResource('db', ['node1*', 'node2'], { promotable: true }),
  ]);
  const causes = parseSimulatedObstacles(
    '<reason resource="db" kind="unfit" name="db"/>',
  );
  expect(listNotReady(state, { node: 'node1', causes, quorate: true })).toEqual(['db']);
});

test.each([
  ['kind="unhealthy" name="node2" nodes="node2"', /^node2 is unhealthy$/],
  // The resource alone would count as pinned, but without fencing nothing is recovered.
  ['kind="optIn"', /^its fence device is unusable because no constraint/],
])(
  'a cause that a resource shares with the fence device is not intentional: %s',
  (reason, why) => {
    const state = buildPacemaker(
      [
        buildResource('vip', ['node1']),
        buildResource('ipmi', ['node1'], { agent: 'stonith:fence_ipmilan' }),
      ],
      {
        fencingEnabled: true,
        nodes: [buildPacemakerNode(1, { fencedBy: [['ipmi']] }), buildPacemakerNode(2)],
      },
    );
    const causes = parseSimulatedObstacles(
      `<reason resource="vip" ${reason}/><reason resource="ipmi" ${reason}/>`,
    );
    const [blocker] = findFailoverBlockers(state, {
      node: 'node1',
      causes,
      quorate: true,
    });
    expect(blocker?.cause).toMatch(why);
    expect(blocker?.isIntentional).toBeUndefined();
  },
);

test('a ban with a lifetime names its node, although the simulation does not', () => {
  const state = buildPacemaker([buildResource('backup', ['node1'])], {
    bans: [{ id: 'cli-ban-backup-on-node2-rule', resource: 'backup', node: 'node2' }],
  });
  const causes = new Map([
    ['backup', { kind: 'ban', name: 'backup', nodes: [] } as const],
  ]);
  expect(
    findFailoverBlockers(state, { node: 'node1', causes, quorate: true }),
  ).toMatchObject([{ cause: 'backup is banned from node2' }]);
});
