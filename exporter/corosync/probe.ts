import { VotequorumFlag, type VotequorumInfo } from '../../src/index.ts';
import type { CorosyncUnreachableReason } from '../model/corosync-unreachable.ts';
import {
  type TaskWithDeadline,
  TIMED_OUT,
  withDeadline,
  withFreshResult,
  withTimeoutExcludingOwnDelay,
} from '../util/deadline.ts';
import type { VotequorumConnection } from './client.ts';
import type { DeviceVoteTracker } from './device-vote.ts';
import { logFailedCall } from './ipc-log.ts';
import { classifyConnectError, classifyTimeout } from './outage-reason.ts';
import type { CorosyncSession } from './session.ts';
import type { TrackedCorosyncState } from './tracked-state.ts';
import { hasVotequorumFlag } from './votequorum.ts';

const PROBE_TIMEOUT_MS = 1_000;

/** Corosync's response to the liveness probe. */
export interface ProbeResponse {
  readonly quorate: boolean;
  /**
   * The votes and flags that votequorum reports for the local node. Undefined without
   * votequorum.
   */
  readonly votes?: VotequorumInfo;
  /** The total votes as another member counts them. */
  readonly totalVotesAtPeer?: number;
}

/** Asks Corosync for its quorum state, and records whether it responds. */
export class CorosyncProbe {
  readonly #session: CorosyncSession;
  readonly #tracked: TrackedCorosyncState;
  readonly #deviceVote: DeviceVoteTracker;
  /** When the last probe began, or Corosync was found to have exited, if that was later. */
  #unansweredSince = 0;
  #quorumEventCount = 0;

  readonly #probeLiveness = withFreshResult(
    () => this.#askQuorum(),
    (task) => withTimeoutExcludingOwnDelay(PROBE_TIMEOUT_MS, task),
  );

  /** Waits briefly for the end of a membership change. */
  readonly waitForSync: TaskWithDeadline<void> = withDeadline(
    Number.POSITIVE_INFINITY,
    withTimeoutExcludingOwnDelay(PROBE_TIMEOUT_MS, () =>
      this.#session.waitUntilRequestsAreAccepted(),
    ),
  );

  constructor(
    session: CorosyncSession,
    tracked: TrackedCorosyncState,
    deviceVote: DeviceVoteTracker,
  ) {
    this.#session = session;
    this.#tracked = tracked;
    this.#deviceVote = deviceVote;
  }

  /**
   * Checks that Corosync responds, and then handles the queued events. In this order, the
   * events are at least as recent as the response.
   */
  async probeAndDrain(since: number): Promise<ProbeResponse | undefined> {
    const session = this.#session;
    const { liveness, membership } = this.#tracked;
    const eventCount = this.#quorumEventCount;
    const response = await this.#probeLiveness(since);
    if (response === TIMED_OUT) {
      session.drain();
      const unansweredMs = performance.now() - this.#unansweredSince;
      liveness.recordProbe(classifyTimeout(liveness.outage, unansweredMs));
      return undefined;
    }
    liveness.recordConnectResult(session.quorum.connectErrorCode);
    liveness.recordProbe(this.#classifyOutage(response));
    session.drain();
    // An event since the request can be newer than the response. During a membership change,
    // the response is provisional.
    if (
      response &&
      session.quorum.hasDispatchFailed &&
      eventCount === this.#quorumEventCount &&
      !session.isHoldingRequests
    )
      membership.quorum.handleProbe(response.quorate);
    return response;
  }

  /** Notes a quorum event, which can be newer than the response to a running probe. */
  noteQuorumEvent(): void {
    this.#quorumEventCount += 1;
  }

  /** Records that Corosync has exited. It might be running again before the next probe. */
  noteExit(): void {
    this.#unansweredSince = performance.now();
    this.#tracked.liveness.recordProbe('stopped');
  }

  #classifyOutage(
    response: ProbeResponse | undefined,
  ): CorosyncUnreachableReason | undefined {
    // The poll loop can have noticed an exit while the response was on its way.
    if (response !== undefined && this.#session.quorum.connected) return undefined;
    return classifyConnectError(this.#session.quorum.connectErrorCode) ?? 'stopped';
  }

  /**
   * The liveness probe. Corosync answers it even during a membership change, so no response
   * means that Corosync is frozen or not running.
   */
  async #askQuorum(): Promise<ProbeResponse | undefined> {
    const { quorum, votequorum } = this.#session;
    this.#unansweredSince = performance.now();
    if (!quorum.connected) await quorum.connect();
    if (!quorum.connected) return undefined;
    // votequorum comes first: a request to quorum waits for the end of a membership change.
    const response = this.#tracked.membership.hasProvider
      ? await votequorum.use((connection) => this.#readVotes(connection))
      : undefined;
    // A probe that began on a Corosync that has exited must not go on with its successor.
    if (response || !quorum.connected) return response;
    this.#tracked.votequorumFlags = undefined;
    const quorate = await quorum.use((connection) => connection.getquorate());
    return quorate === undefined ? undefined : { quorate };
  }

  async #readVotes(votequorum: VotequorumConnection): Promise<ProbeResponse> {
    const votes = await votequorum.getinfo(0);
    this.#tracked.localId = votes.nodeid;
    this.#tracked.votequorumFlags = votes.flags;
    this.#deviceVote.recordProbe(votes);
    const otherId =
      this.#tracked.membership.members?.find((id) => id !== votes.nodeid) ?? 0;
    // A quorum device can vote for some nodes only. The call fails if the other node has
    // just left.
    const otherVotes = this.#tracked.config.value?.qdevice
      ? await votequorum.getinfo(otherId).catch((error: unknown) => {
          logFailedCall('votequorum', error);
          return votes;
        })
      : votes;
    return {
      votes,
      totalVotesAtPeer: otherVotes.totalVotes,
      quorate: hasVotequorumFlag(votes, VotequorumFlag.VOTEQUORUM_INFO_QUORATE),
    };
  }
}
