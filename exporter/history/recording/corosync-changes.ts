import { getLocalNodeName } from '../../corosync/config.ts';
import type { CorosyncState } from '../../corosync/state.ts';
import { lowersExpectedVotesAutomatically } from '../../corosync/votequorum.ts';
import type { OperatorEvent } from '../../model/operator-event.ts';

/** Finds the operator's changes to a running Corosync by comparing consecutive snapshots. */
export class CorosyncChangeDetector {
  #previous: CorosyncState | undefined;
  /** The last known hash of the configuration. A refused reload leaves none. */
  #hash: number | undefined;

  /** Returns the changes since the last snapshot that had a confirmed configuration. */
  update(state: CorosyncState): OperatorEvent[] {
    if (!state.up) this.#previous = undefined;
    const { configuration, votes, time } = state;
    if (!state.configurationConfirmed || !configuration) return [];
    const [previous, previousHash] = [this.#previous, this.#hash];
    this.#previous = state;
    this.#hash = configuration.hash ?? previousHash;
    const event = { kind: 'operator', time } as const;
    if (configuration.reloadFailed && previous?.configuration?.reloadFailed === false)
      return [{ ...event, action: 'reloadRefused', node: getLocalNodeName(state) }];
    if (previousHash !== undefined && this.#hash !== previousHash)
      return [{ ...event, action: 'configChanged', value: configuration.version }];
    if (!votes || !previous?.votes || lowersExpectedVotesAutomatically(votes))
      return [];
    // Corosync raises the expected votes by itself when a node joins.
    const isSetByOperator =
      votes.nodeExpectedVotes !== previous.votes.nodeExpectedVotes &&
      (votes.nodeExpectedVotes < previous.votes.nodeExpectedVotes ||
        votes.totalVotes === previous.votes.totalVotes);
    return isSetByOperator
      ? [{ ...event, action: 'expectedVotesChanged', value: votes.nodeExpectedVotes }]
      : [];
  }
}
