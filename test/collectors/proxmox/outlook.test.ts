import { expect, test } from 'vitest';
import { outlookIn } from '../../../exporter/collectors/proxmox/failover-context.ts';
import { VotequorumFlag } from '../../../src/index.ts';
import { buildCluster } from '../../support/states.ts';
import { stateOf, status, three } from './pve.ts';

test('a node takes the vote of the quorum device along if it has its server', () => {
  const flags = VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
  const cluster = buildCluster({ nodes: 2, device: 1, flags });
  const quorateWithout = (files: object) => {
    const outlook = outlookIn(cluster, stateOf({ ...status(three), ...files }, [1, 2]));
    return [1, 2].map((id) => outlook(id).quorate);
  };
  expect(quorateWithout({})).toEqual([true, true]);
  expect(quorateWithout({ device: 'ct:102 node2' })).toEqual([true, false]);
});
