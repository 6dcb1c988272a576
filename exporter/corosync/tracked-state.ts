import type { NamedStepExceptionGuard } from '../util/exception-guard.ts';
import { CorosyncConfigReader } from './config-reader.ts';
import { CorosyncLivenessTracker } from './liveness.ts';
import { MembershipTracker } from './membership.ts';
import type { CorosyncSession } from './session.ts';
import type { CorosyncSnapshotReaderOptions } from './snapshot-reader-options.ts';

/** What is known of the local Corosync between reads. Its events and each read update this. */
export class TrackedCorosyncState {
  readonly liveness: CorosyncLivenessTracker;
  readonly membership: MembershipTracker;
  readonly config: CorosyncConfigReader;
  localId: number | undefined;
  /** votequorum's flags at the last probe. */
  votequorumFlags: number | undefined;
  readonly #session: CorosyncSession;
  readonly #guard: NamedStepExceptionGuard;

  constructor({ session, files, listener, guard }: CorosyncSnapshotReaderOptions) {
    this.#session = session;
    this.#guard = guard;
    this.config = new CorosyncConfigReader(files);
    this.liveness = new CorosyncLivenessTracker((event, isStart) =>
      listener.onLivenessChange(event, isStart),
    );
    this.membership = new MembershipTracker(
      { enter: (rings) => listener.onRings(rings) },
      (event) => listener.onQuorumChange(event),
    );
  }

  /**
   * False while the quorum events cannot be read, and from an exception in one of them until
   * the next event of the same kind.
   */
  get isMembershipKnown(): boolean {
    return (
      !this.#session.quorum.hasDispatchFailed &&
      !this.#guard.isFailing('nodelist') &&
      !this.#guard.isFailing('quorum')
    );
  }

  get isSyncing(): boolean {
    return this.membership.syncing && this.isMembershipKnown;
  }

  get isConfigCurrent(): boolean {
    const { cmap } = this.#session;
    return this.config.isCurrent && cmap.connected && !cmap.hasDispatchFailed;
  }
}
