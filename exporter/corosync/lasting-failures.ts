import type { ConnectionName } from './connection.ts';
import type { FailureStreak } from './failure-streak.ts';

/** What a `LastingFailureDetector` needs to know of a connection. */
export interface WatchedConnection {
  readonly name: ConnectionName;
  readonly failures: FailureStreak;
  /** Whether the last attempt to connect or to dispatch has failed, and is yet to be repeated. */
  readonly awaitsRetry: boolean;
}

/** The total number of failures of each connection at some time. */
export type FailureCounts = ReadonlyMap<WatchedConnection, number>;

/**
 * Finds the connections that keep failing although Corosync responds. One successful call proves
 * no recovery, because another function can still fail. A whole read without a failure does.
 */
export class LastingFailureDetector {
  readonly #connections: readonly WatchedConnection[];
  #countsAfterLastRead: FailureCounts = new Map();

  constructor(connections: readonly WatchedConnection[]) {
    this.#connections = connections;
  }

  /** Reads can overlap, so each one takes these counts when it begins. */
  get countsAfterLastRead(): FailureCounts {
    return this.#countsAfterLastRead;
  }

  /** Names each library that keeps failing, with the function and the code. */
  get description(): string | undefined {
    const sentences = this.#connections.flatMap(({ name, failures }) =>
      failures.lastingFailure
        ? `The library ${name} keeps failing: ${failures.lastingFailure}`
        : [],
    );
    return [...new Set(sentences)].join('. ') || undefined;
  }

  /** Ends the streaks of the connections that have worked throughout a complete read. */
  noteCompleteRead(countsBefore: FailureCounts): void {
    for (const each of this.#connections)
      if (!each.awaitsRetry && each.failures.totalCount === countsBefore.get(each))
        each.failures.end();
    this.#countsAfterLastRead = new Map(
      this.#connections.map((each) => [each, each.failures.totalCount]),
    );
  }

  /** A membership change can explain recent failures, but ends no lasting one. */
  noteMembershipChange(): void {
    for (const { failures } of this.#connections)
      if (!failures.lastingFailure) failures.end();
  }

  /** A Corosync that does not respond explains every failure. */
  noteOutage(): void {
    for (const { failures } of this.#connections) failures.end();
  }
}
