import { expect, test } from 'vitest';
import {
  buildCluster,
  buildPacemaker,
  buildPacemakerNode,
} from '../../support/states.ts';

test.each([
  ['the cluster', { maintenance: true }, false],
  ['the local node', { nodes: [buildPacemakerNode(1, { maintenance: true })] }, false],
  ['another node', { nodes: [buildPacemakerNode(2, { maintenance: true })] }, true],
])('the effect of a quorum loss follows the maintenance of %s', (_, options, stops) => {
  const { manager } = buildCluster({
    absent: [2, 3],
    groups: [{ name: 'crmd', members: { 1: 1 }, pid: 100 }],
    pacemaker: buildPacemaker([], options),
  });
  expect(manager.quorumLossEffect?.includes('stops')).toBe(stops);
});
