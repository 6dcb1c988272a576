import { VotequorumFlag, type VotequorumInfo } from '../../src/index.ts';
import type { ClusterEvent } from '../model/event.ts';
import { hasVotequorumFlag } from './votequorum.ts';

/** Reports when the quorum device starts or stops voting for the local node. */
export class DeviceVoteTracker {
  readonly #onChange: (event: ClusterEvent) => void;
  #wasVoting: boolean | undefined;

  constructor(onChange: (event: ClusterEvent) => void) {
    this.#onChange = onChange;
  }

  /** Compares the votes with those of the last probe. The first probe reports nothing. */
  recordProbe(votes: VotequorumInfo): void {
    const isVoting = hasVotequorumFlag(
      votes,
      VotequorumFlag.VOTEQUORUM_INFO_QDEVICE_CAST_VOTE,
    );
    if (this.#wasVoting === !isVoting)
      this.#onChange({ time: Date.now(), kind: 'device', votes: isVoting });
    this.#wasVoting = isVoting;
  }
}
