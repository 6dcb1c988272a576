import { type CorosyncFileAccess, UNKNOWN_FILE } from '../../corosync/client.ts';
import type {
  CorosyncConfigState,
  RunningCmapSettings,
} from '../../corosync/config.ts';
import type { ObservedFlagsAndSockets } from './applied-settings.ts';
import { findUnappliedConfigKeys } from './config-drift.ts';

/**
 * Lists the changes that would take effect when the local node restarts: unapplied keys of
 * corosync.conf, new qdevice certificates, and a next kernel without the DRBD module. The
 * result also says whether corosync.conf could not be located or read.
 */
export async function readPendingChanges(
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
