import { UNKNOWN_FILE } from '../../../corosync/client.ts';
import type { RunningCmapSettings } from '../../../corosync/config.ts';
import type {
  CorosyncDetailContext,
  CorosyncDetailReader,
  CorosyncDetails,
} from '../../../corosync/detail-reader.ts';
import { QDEVICE_SETTINGS_CHANGED_MARKER } from '../../../model/pending-changes.ts';
import { memoizeLast } from '../../../util/memoize.ts';
import { findChangedAddresses, findUnappliedConfigKeys } from './config-drift.ts';
import { listSettingKeys } from './config-file.ts';
import { readKeyFileStatus } from './key-file.ts';
import { QDEVICE_RUN_DIRECTORY, QdeviceSettingsTracker } from './qdevice-settings.ts';
import { locateQnetd } from './qnetd-location.ts';

const DRIFT_CHECK_INTERVAL_MS = 60_000;

/** Creates the reader of the changes on disk that would take effect at a restart. */
export function createConfigDriftReader({
  session,
  files,
  config,
  getLocalId,
  getVotequorumFlags,
}: CorosyncDetailContext): CorosyncDetailReader {
  const qdevice = new QdeviceSettingsTracker();
  const createdAt = Date.now();
  let discardCount = 0;

  /**
   * Lists the changes that would take effect when the local node restarts. The result is cached
   * until the running configuration or votequorum's flags change, or the caller passes a new
   * `_interval` or `_discardCount` to make it expire.
   */
  const readCached = memoizeLast(
    async (
      running: RunningCmapSettings,
      flags: number | undefined,
      _interval: number,
      _discardCount: number,
    ): Promise<CorosyncDetails | undefined> => {
      const file = await files.readConfigFile();
      const keys = listSettingKeys(file, running.isCorosync2);
      if (keys && !config.confirmKeysWereRead(keys)) return undefined;
      const text = file === UNKNOWN_FILE ? undefined : file;
      const sockets = running.wasReloaded ? await files.listUdpSockets() : undefined;
      const qdeviceStartedAt = await files.readChangeTime(QDEVICE_RUN_DIRECTORY);
      // Corosync before 3.1.0 neither reports the result of a reload, nor reads the key again.
      const keyReloadedAt =
        config.value?.reloadFailed === false ? config.reloadedAt : undefined;
      const changedFiles = await files.findChangedFiles();
      const { qnetdHost, qnetdPort } = config.value ?? {};
      return {
        pendingChanges: [
          ...findUnappliedConfigKeys(text, running, {
            flags,
            localId: getLocalId(),
            sockets,
          }),
          ...(qdevice.isOutdated(qdeviceStartedAt)
            ? [QDEVICE_SETTINGS_CHANGED_MARKER]
            : []),
          ...changedFiles.markers,
        ],
        changedAddresses:
          text === undefined ? undefined : findChangedAddresses(text, running),
        isConfigFileUnknown: file === UNKNOWN_FILE,
        keyFile: await readKeyFileStatus(files, running.settings, keyReloadedAt),
        areStartupSettingsUnknown: !running.startupSettings,
        areQdeviceCertificatesUnknown: changedFiles.areCertificatesUnknown,
        areQdeviceSettingsUnknown:
          config.value?.qdevice &&
          !running.startupSettings &&
          !(qdeviceStartedAt > createdAt),
        qnetdLocation:
          qnetdHost && files.network
            ? locateQnetd(files.network, qnetdHost, qnetdPort)
            : undefined,
      };
    },
  );

  async function read(): Promise<CorosyncDetails | undefined> {
    const { running } = config;
    // A failing connection can miss a reload.
    if (running === undefined || session.cmap.isFailing) return undefined;
    qdevice.observe(running.settings);
    const interval = Math.floor(performance.now() / DRIFT_CHECK_INTERVAL_MS);
    return readCached(running, getVotequorumFlags(), interval, discardCount);
  }

  return {
    reads: [read],
    discardCache() {
      discardCount += 1;
    },
  };
}
