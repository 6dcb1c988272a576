import { expect, test } from 'vitest';
import { votequorumMetrics } from '../../exporter/collectors/corosync/metrics/votequorum.ts';
import { VotequorumFlag } from '../../src/index.ts';
import { buildCluster } from '../support/states.ts';

const FLAGS = {
  corosync_qdevice_registered: VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_REGISTERED,
  corosync_qdevice_alive: VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_ALIVE,
  corosync_qdevice_cast_vote: VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE,
};

test.each(Object.entries(FLAGS))(
  'only %s shows flag %i of the quorum device',
  (expected, flags) => {
    const cluster = buildCluster({ device: 1 });
    const state = { ...cluster, votes: cluster.votes && { ...cluster.votes, flags } };
    const set = votequorumMetrics.filter(
      ({ name, read }) => name in FLAGS && read(state),
    );
    expect(set.map(({ name }) => name)).toEqual([expected]);
  },
);
