import { VotequorumFlag } from '../../../../src/index.ts';
import { getConfigIfUpToDate } from '../../../corosync/config.ts';
import { hasVotequorumFlag } from '../../../corosync/votequorum.ts';
import type { MetricDefinition } from '../../../model/metric.ts';
import type { CorosyncState } from '../../state.ts';

const FLAGS_BY_OPTION: Readonly<Record<string, number>> = {
  two_node: VotequorumFlag.VOTEQUORUM_INFO_TWONODE,
  wait_for_all: VotequorumFlag.VOTEQUORUM_INFO_WAIT_FOR_ALL,
  last_man_standing: VotequorumFlag.VOTEQUORUM_INFO_LAST_MAN_STANDING,
  auto_tie_breaker: VotequorumFlag.VOTEQUORUM_INFO_AUTO_TIE_BREAKER,
  allow_downscale: VotequorumFlag.VOTEQUORUM_INFO_ALLOW_DOWNSCALE,
};

/** The metrics about votes and the quorum device. */
export const votequorumMetrics: readonly MetricDefinition<CorosyncState>[] = [
  {
    name: 'corosync_votequorum_expected_votes',
    type: 'gauge',
    help: 'Number of votes that this node expects in the whole cluster.',
    read: ({ votes }) => votes?.nodeExpectedVotes,
  },
  {
    name: 'corosync_votequorum_highest_expected_votes',
    type: 'gauge',
    help: 'Highest number of votes that any node expects.',
    read: ({ votes }) => votes?.highestExpected,
  },
  {
    name: 'corosync_votequorum_total_votes',
    type: 'gauge',
    help: "Number of votes in this node's partition.",
    read: ({ votes }) => votes?.totalVotes,
  },
  {
    name: 'corosync_votequorum_quorum_votes',
    type: 'gauge',
    help: 'Number of votes needed for quorum.',
    read: ({ votes }) => votes?.quorum,
  },
  {
    name: 'corosync_votequorum_flag',
    type: 'gauge',
    help: '1 if the option of votequorum(5) is in effect, else 0.',
    labelNames: ['flag'],
    labelValues: { flag: Object.keys(FLAGS_BY_OPTION) },
    read: ({ votes }) =>
      Object.entries(FLAGS_BY_OPTION).map(([flag, bit]) => [
        { flag },
        votes && hasVotequorumFlag(votes, bit),
      ]),
  },
  {
    name: 'corosync_qdevice_configured',
    type: 'gauge',
    help: '1 if a quorum device is configured on this node, else 0.',
    read: (state) => state.votes && getConfigIfUpToDate(state)?.qdevice,
  },
  {
    name: 'corosync_qdevice_registered',
    type: 'gauge',
    help: '1 if corosync-qdevice is registered with Corosync on this node, else 0.',
    read: (state) =>
      readQdeviceFlag(state, VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_REGISTERED),
  },
  {
    name: 'corosync_qdevice_alive',
    type: 'gauge',
    help: '1 if corosync-qdevice sends its heartbeat in time on this node, else 0.',
    read: (state) =>
      readQdeviceFlag(state, VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_ALIVE),
  },
  {
    name: 'corosync_qdevice_cast_vote',
    type: 'gauge',
    help: '1 if the quorum device votes for this node, else 0.',
    read: (state) =>
      readQdeviceFlag(state, VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE),
  },
];

/**
 * Returns whether votequorum reports a quorum device flag as set. Undefined unless a quorum
 * device is configured.
 */
function readQdeviceFlag(state: CorosyncState, flag: number): boolean | undefined {
  if (!state.votes || !getConfigIfUpToDate(state)?.qdevice) return undefined;
  return hasVotequorumFlag(state.votes, flag);
}
