import { expect, test } from 'vitest';
import {
  lossesIn,
  type Prediction,
} from '../../../exporter/collectors/pacemaker/failover.ts';
import { readReasons } from '../../../exporter/collectors/pacemaker/parse/simulation.ts';
import type { PacemakerState } from '../../../exporter/collectors/pacemaker/state.ts';
import { buildPacemaker, pacemakerNode, resource } from '../../support/states.ts';

const notReady = (state: PacemakerState, prediction: Prediction) =>
  lossesIn(state, prediction).flatMap(({ resources }) => resources);
const now = buildPacemaker([resource('db', ['node1']), resource('vip', ['node1'])]);
const lossesWith = (reason: string, more = {}) => {
  const reasons = readReasons(
    `<reason resource="db" ${reason}/><reason resource="vip" ${reason}/>`,
  );
  const prediction = { node: 'node1', reasons, quorate: true, ...more };
  return lossesIn(now, prediction).map(({ resources, why, isMeant }) =>
    [resources.join(), why, isMeant && 'meant'].filter(Boolean).join(': '),
  );
};

test('each reason is said once', () => {
  expect(lossesWith('kind="standby" name="node2" nodes="node2"')).toEqual([
    'db,vip: node2 is in standby',
  ]);
  expect(lossesWith('kind="ban" name="db" nodes="node2"')).toEqual([
    'db: a ban keeps db away from node2',
    'vip: waiting for db (a ban keeps db away from node2)',
  ]);
  expect(
    lossesWith('kind="constraint" name="db" detail="not-on-2" nodes="node2"')[0],
  ).toMatch(/^db: the constraint .*: meant$/);
  expect(lossesWith('kind="ban"', { quorate: false })).toEqual([
    'db,vip: the other nodes would lose quorum',
  ]);
});

test('a node in maintenance would be fenced, and its services started much later', () => {
  expect(lossesWith('kind="maintenance" name="node1" nodes="node1"')[0]).toMatch(
    /would fence it, .* later$/,
  );
});

test('without quorum nothing runs again, unless Pacemaker ignores it; with "freeze" the other nodes go on', () => {
  const lostWith = (withoutQuorum: string) => {
    const state = buildPacemaker(
      [resource('vip', ['node1']), resource('ping', ['node1', 'node2'])],
      { withoutQuorum },
    );
    const prediction = { node: 'node1', reasons: new Map(), quorate: false };
    return notReady(state, prediction);
  };
  expect(lostWith('stop')).toEqual(['vip', 'ping']);
  expect(lostWith('freeze')).toEqual(['vip']);
  expect(lostWith('ignore')).toEqual([]);
});

test('a database has to be promoted elsewhere', () => {
  const state = buildPacemaker([
    resource('db', ['node1*', 'node2'], { promotable: true }),
  ]);
  const reasons = readReasons('<reason resource="db" kind="unfit" name="db"/>');
  expect(notReady(state, { node: 'node1', reasons, quorate: true })).toEqual(['db']);
});

test.each([
  ['kind="unhealthy" name="node2" nodes="node2"', /^node2 is unhealthy$/],
  // The service would be meant for one node, but nothing could be recovered.
  ['kind="optIn"', /^its fence device would not work, as no constraint/],
])('a service and the fence device have the same reason: %s', (reason, why) => {
  const state = buildPacemaker(
    [
      resource('vip', ['node1']),
      resource('ipmi', ['node1'], { agent: 'stonith:fence_ipmilan' }),
    ],
    {
      fencing: true,
      nodes: [pacemakerNode(1, { fencedBy: [['ipmi']] }), pacemakerNode(2)],
    },
  );
  const reasons = readReasons(
    `<reason resource="vip" ${reason}/><reason resource="ipmi" ${reason}/>`,
  );
  const [loss] = lossesIn(state, { node: 'node1', reasons, quorate: true });
  expect(loss?.why).toMatch(why);
  expect(loss?.isMeant).toBeUndefined();
});
