import { expect, test } from 'vitest';
import { collectQuorumAndPeerReports } from '../../../exporter/collectors/proxmox/failover-context.ts';
import { VotequorumFlag } from '../../../src/index.ts';
import { buildCluster } from '../../support/states.ts';
import { type Files, readState, status, THREE_GUESTS } from './pve.ts';

test("the failure of the quorum server's node also removes the qdevice vote", () => {
  const flags = VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE;
  const cluster = buildCluster({ nodes: 2, device: 1, flags });
  const keepsQuorum = (files: Files) => {
    const state = readState({ ...status(THREE_GUESTS), ...files }, [1, 2]);
    const { keepsQuorumWithout } = collectQuorumAndPeerReports(cluster, state);
    return ['node1', 'node2'].map((name) => keepsQuorumWithout.get(name));
  };
  expect(keepsQuorum({})).toEqual([true, true]);
  expect(keepsQuorum({ device: 'ct:102 node2' })).toEqual([true, false]);
});
