import { expect, test } from 'vitest';
import { findFailoverBlockers } from '../../../exporter/collectors/pacemaker/services/failover.ts';
import { buildCluster, buildPacemaker, buildResource } from '../../support/states.ts';

test('the services of a cluster with one node are pinned', () => {
  const state = buildPacemaker([buildResource('web', ['node1'])]);
  const simulation = { node: 'node1', causes: new Map(), quorate: false };
  expect(
    findFailoverBlockers({ ...state, nodes: state.nodes.slice(0, 1) }, simulation),
  ).toMatchObject([
    { resources: ['web'], cause: 'the cluster has only one node', isIntentional: true },
  ]);
});

test.each([
  ['ignore', 2, [2], true],
  ['stop', 2, [2], false],
  ['ignore', 3, [2, 3], false],
])(
  'with no-quorum-policy=%s and %i nodes, a node without %j reports a service that is down: %s',
  (noQuorumPolicy, nodes, absent, isReported) => {
    const pacemaker = buildPacemaker([buildResource('web', [])], { noQuorumPolicy });
    const ids = buildCluster({ nodes, absent, pacemaker }).problems.map(
      ({ check }) => check.id,
    );
    expect(ids).toContain('CorosyncNodeWithoutQuorum');
    expect(ids.includes('PacemakerResourceDown')).toBe(isReported);
  },
);
