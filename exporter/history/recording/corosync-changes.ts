import { getLocalNodeName, type RunningCorosyncConfig } from '../../corosync/config.ts';
import type { LocalCorosyncSnapshot } from '../../corosync/state.ts';
import {
  countConfiguredVotes,
  lowersExpectedVotesAutomatically,
} from '../../corosync/votequorum.ts';
import type { OperatorEvent } from '../../model/operator-event.ts';

/** Finds the operator's changes to a running Corosync by comparing consecutive snapshots. */
export class CorosyncChangeDetector {
  #previous: LocalCorosyncSnapshot | undefined;
  /** The last configuration that had hashes. A refused reload leaves none. */
  #config: RunningCorosyncConfig | undefined;
  /** Whether corosync.conf could not be read at the last attempt. */
  #isFileUnknown: boolean | undefined;

  /** Returns the changes since the last snapshot that had a confirmed configuration. */
  update(state: LocalCorosyncSnapshot): OperatorEvent[] {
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
    return votes && previous && hasOperatorSetExpectedVotes(previous, state)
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

/** Whether the expected votes have changed in a way that Corosync does not cause by itself. */
function hasOperatorSetExpectedVotes(
  previous: LocalCorosyncSnapshot,
  state: LocalCorosyncSnapshot,
): boolean {
  const [before, now] = [previous.votes, state.votes];
  if (!before || !now || lowersExpectedVotesAutomatically(now)) return false;
  if (now.nodeExpectedVotes === before.nodeExpectedVotes) return false;
  const isLowered = now.nodeExpectedVotes < before.nodeExpectedVotes;
  // A restart can pass between two snapshots. The new Corosync expects the votes of the
  // configured nodes, and that of a quorum device only later.
  if (
    state.connectionStats.quorum.connects !== previous.connectionStats.quorum.connects
  )
    return isLowered && now.nodeExpectedVotes < countConfiguredVotes(state);
  // Corosync raises them when a node joins. The total can stay the same then, because a
  // quorum device can withhold its vote during a membership change.
  const hasNodeJoined = state.members?.some(
    (id) => previous.members?.includes(id) === false,
  );
  return isLowered || (now.totalVotes === before.totalVotes && !hasNodeJoined);
}
