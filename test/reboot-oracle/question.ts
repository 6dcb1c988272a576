import { VotequorumFlag, type VotequorumInfo } from '../../src/index.ts';

/** One case as compare.py sends it to an exporter: the kind of quorum, and the helpers' output. */
export interface OracleQuestion {
  readonly quorum: 'majority' | 'two_node' | 'qdevice';
  /** The helper's files by name, for each node. */
  readonly files: readonly Readonly<Record<string, string>>[];
}

const QUORUM_FLAGS = {
  majority: 0,
  two_node:
    VotequorumFlag.VOTEQUORUM_INFO_TWONODE |
    VotequorumFlag.VOTEQUORUM_INFO_WAIT_FOR_ALL,
  qdevice:
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_REGISTERED |
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_ALIVE |
    VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE,
};

/** Returns the votes that votequorum reports on a node of a case, with all votes present. */
export function buildHealthyVotes(
  { quorum, files }: OracleQuestion,
  nodeid: number,
): Partial<VotequorumInfo> {
  const qdeviceVotes = quorum === 'qdevice' ? 1 : 0;
  const total = files.length + qdeviceVotes;
  return {
    nodeid,
    nodeExpectedVotes: total,
    highestExpected: total,
    totalVotes: total,
    quorum: quorum === 'two_node' ? 1 : Math.floor(total / 2) + 1,
    qdeviceVotes,
    flags: VotequorumFlag.VOTEQUORUM_INFO_QUORATE | QUORUM_FLAGS[quorum],
  };
}
