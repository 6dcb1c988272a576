import { getLocalNodeName, type RunningCorosyncConfig } from '../../corosync/config.ts';
import type { CorosyncState } from '../../corosync/state.ts';
import { lowersExpectedVotesAutomatically } from '../../corosync/votequorum.ts';
import type { OperatorEvent } from '../../model/operator-event.ts';

/** Finds the operator's changes to a running Corosync by comparing consecutive snapshots. */
export class CorosyncChangeDetector {
  #previous: CorosyncState | undefined;
  /** The last configuration that had hashes. A refused reload leaves none. */
  #config: RunningCorosyncConfig | undefined;
  /** Whether corosync.conf could not be read at the last attempt. */
  #isFileUnknown: boolean | undefined;

  /** Returns the changes since the last snapshot that had a confirmed configuration. */
  update(state: CorosyncState): OperatorEvent[] {
    if (!state.up) this.#previous = undefined;
    const { configuration, votes, time } = state;
    if (!state.configurationConfirmed || !configuration) return [];
    const previous = this.#previous;
    const hasChanged = this.#hasConfigChanged(configuration);
    this.#previous = state;
    if (configuration.hash !== undefined) this.#config = configuration;
    this.#isFileUnknown = state.isConfigFileUnknown ?? this.#isFileUnknown;
    const event = { kind: 'operator', time } as const;
    if (configuration.reloadFailed && previous?.configuration?.reloadFailed === false)
      return [{ ...event, action: 'reloadRefused', node: getLocalNodeName(state) }];
    if (hasChanged)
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

  #hasConfigChanged(config: RunningCorosyncConfig): boolean {
    if (this.#config === undefined || config.hash === undefined) return false;
    // `hash` also changes when the exporter learns of further keys from the file.
    const name =
      config.isHashComplete && !this.#isFileUnknown ? 'hash' : 'knownKeysHash';
    return config[name] !== this.#config[name];
  }
}
