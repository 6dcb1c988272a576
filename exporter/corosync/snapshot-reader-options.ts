import type { ClusterEvent } from '../model/event.ts';
import type { JoinedRing } from '../model/ring.ts';
import type { NamedStepExceptionGuard } from '../util/exception-guard.ts';
import type { CorosyncFileAccess } from './client.ts';
import type { RunningCorosyncConfig } from './config.ts';
import type { CorosyncDetailReaderFactory } from './detail-reader.ts';
import type { OfflineNodeReader } from './offline-node.ts';
import type { CorosyncSession } from './session.ts';

/** Receives what a `CorosyncSnapshotReader` observes, both during and between reads. */
export interface CorosyncChangeListener {
  /**
   * Called when a knet link goes up or down, the quorum device changes its vote, or Corosync
   * was not scheduled in time.
   */
  onEvent(event: ClusterEvent): void;
  /** Corosync has started or stopped responding. `isStart`: it answered the first probe. */
  onLivenessChange(event: ClusterEvent, isStart: boolean): void;
  /** The local node has gained or lost quorum. */
  onQuorumChange(event: ClusterEvent): void;
  /** The local node has entered these rings, oldest first. */
  onRings(rings: readonly JoinedRing[]): void;
  /** A read has found this configuration to be current. Its snapshot is built afterwards. */
  onConfiguration(configuration: RunningCorosyncConfig, localId: number): void;
}

/** What a `CorosyncSnapshotReader` reads, and where its events go. */
export interface CorosyncSnapshotReaderOptions {
  readonly session: CorosyncSession;
  readonly files: CorosyncFileAccess;
  readonly readOfflineNode?: OfflineNodeReader | undefined;
  readonly listener: CorosyncChangeListener;
  /** The reads that the collectors add to each snapshot. */
  readonly detailReaders: readonly CorosyncDetailReaderFactory[];
  /** Catches exceptions in the handling of quorum events. */
  readonly guard: NamedStepExceptionGuard;
  /** Whether another node is known to run with other settings. */
  readonly doConfigsDiffer: () => boolean;
  /** Selects additional keys of the stats map. */
  readonly statsPattern: RegExp | undefined;
  readonly simulated: boolean;
}
