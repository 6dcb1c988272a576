import type { ClusterEvent, QuorumPeriodsByEvent } from './event.ts';
import type { NodeJoinLeaveCounts } from './node.ts';

/** What the event history adds to a snapshot of Corosync. */
export interface HistoryState {
  /** How often each node joined and left the local partition, and how often it failed. */
  readonly membershipStats: readonly NodeJoinLeaveStats[];
  /** Corosync's PID file is not visible, as in a container, so a clean exit looks like a crash. */
  readonly isExitHidden?: boolean | undefined;
  /** When the event history begins, in milliseconds since the epoch. */
  readonly historyStartedAt: number;
  /** The history shows that this node has had quorum since its Corosync started. */
  readonly hasHadQuorum?: boolean | undefined;
  /** The events in the history, newest first. */
  readonly events: readonly ClusterEvent[];
  /** Measures the losses of quorum in `events`. It is costly, and a scrape does not need it. */
  readonly measureQuorumPeriods?: () => QuorumPeriodsByEvent;
}

/** How often one node has joined and left the local partition, and its failures. */
export interface NodeJoinLeaveStats extends NodeJoinLeaveCounts {
  /** How often it left without a clean shutdown. Undefined with `--cpg.join=false`. */
  readonly failures?: number | undefined;
  /** When it last left without a clean shutdown, in milliseconds since the epoch. */
  readonly lastFailureAt?: number | undefined;
  /** Seconds since this exporter learned that the node last left without a clean shutdown. */
  readonly failureAgeSeconds?: number | undefined;
}
