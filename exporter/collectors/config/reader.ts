import { type CorosyncFileAccess, UNKNOWN_FILE } from '../../corosync/client.ts';
import type {
  CorosyncConfigState,
  RunningCmapSettings,
} from '../../corosync/config.ts';
import type {
  CorosyncDetailContext,
  CorosyncDetailReader,
} from '../../corosync/detail-reader.ts';
import { memoizeLast } from '../../util/memoize.ts';
import type { ObservedFlagsAndSockets } from './applied-settings.ts';
import { findUnappliedConfigKeys } from './config-drift.ts';

const DRIFT_CHECK_INTERVAL_MS = 60_000;

/** Creates the reader of the changes on disk that would take effect at a restart. */
export function createConfigDriftReader({
  files,
  config,
  getLocalId,
  getVotequorumFlags,
}: CorosyncDetailContext): CorosyncDetailReader {
  /**
   * The result is cached until the running configuration or votequorum's flags change, or the
   * caller passes a new `_interval` to make it expire.
   */
  const readCached = memoizeLast(
    (running: RunningCmapSettings, flags: number | undefined, _interval: number) =>
      readPendingChanges(files, running, { flags, localId: getLocalId() }),
  );
  const read = async () => {
    const interval = Math.floor(performance.now() / DRIFT_CHECK_INTERVAL_MS);
    return config.running && readCached(config.running, getVotequorumFlags(), interval);
  };
  return { reads: [read] };
}

/**
 * Lists the changes that would take effect when the local node restarts: unapplied keys of
 * corosync.conf, new qdevice certificates, and a next kernel without the DRBD module. The
 * result also says whether corosync.conf could not be located or read.
 */
async function readPendingChanges(
  files: CorosyncFileAccess,
  running: RunningCmapSettings,
  evidence: Omit<ObservedFlagsAndSockets, 'sockets'>,
): Promise<Pick<CorosyncConfigState, 'pendingChanges' | 'isConfigFileUnknown'>> {
  const file = await files.readConfigFile();
  const sockets = running.wasReloaded ? await files.listUdpSockets() : undefined;
  const text = file === UNKNOWN_FILE ? undefined : file;
  return {
    pendingChanges: [
      ...findUnappliedConfigKeys(text, running, { ...evidence, sockets }),
      ...(await files.findChangedFiles()),
    ],
    isConfigFileUnknown: file === UNKNOWN_FILE,
  };
}
