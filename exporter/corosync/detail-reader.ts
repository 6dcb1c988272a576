import type { ClusterEvent } from '../model/event.ts';
import type { CorosyncFileAccess } from './client.ts';
import type { CorosyncConfigReader } from './config-reader.ts';
import type { MembershipTracker } from './membership.ts';
import type { CorosyncSession } from './session.ts';
import type { LocalCorosyncSnapshot } from './state.ts';

/** The optional parts of a snapshot, such as the links or the CPG groups. */
export type CorosyncDetails = Partial<LocalCorosyncSnapshot>;

/**
 * A collector's reads from the local Corosync. They run after the probe and the
 * configuration, and only while Corosync responds and has no membership change in progress.
 */
export interface CorosyncDetailReader {
  /** Each read has its own deadline, so a slow one does not lose the others' results. */
  readonly reads: readonly (() => Promise<CorosyncDetails | undefined>)[];
  /** Whether Corosync has announced a change that should be read before the next scrape. */
  hasUnreadChanges?(): boolean;
  /** Makes the next read look at the files again, instead of using results that can be old. */
  discardCache?(): void;
  /** Returns what the exporter has counted itself, which stays valid while Corosync is not read. */
  getCounters?(): CorosyncDetails;
}

/** What the core provides to a `CorosyncDetailReader`. */
export interface CorosyncDetailContext {
  readonly session: CorosyncSession;
  readonly files: CorosyncFileAccess;
  readonly config: Readonly<
    Pick<
      CorosyncConfigReader,
      'value' | 'running' | 'reloadedAt' | 'confirmKeysWereRead'
    >
  >;
  readonly membership: Readonly<Pick<MembershipTracker, 'members' | 'countsByNode'>>;
  getLocalId(): number | undefined;
  /** Returns votequorum's flags at the last probe. Undefined without votequorum. */
  getVotequorumFlags(): number | undefined;
  /** Records an event in the history. */
  onEvent(event: ClusterEvent): void;
}

/** Creates a collector's reader. It is called once, before the session connects. */
export type CorosyncDetailReaderFactory = (
  context: CorosyncDetailContext,
) => CorosyncDetailReader;
