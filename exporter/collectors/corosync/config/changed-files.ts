import { stat } from 'node:fs/promises';
import type { ChangedFiles } from '../../../corosync/client.ts';
import {
  DRBD_MODULE_MISSING_MARKER,
  QDEVICE_CERTS_CHANGED_MARKER,
} from '../../../model/pending-changes.ts';
import { hasChangedSinceRead } from './change-order.ts';
import { isDrbdMissingAfterReboot } from './drbd-module.ts';
import { QDEVICE_RUN_DIRECTORY } from './qdevice-settings.ts';

/** Finds the changes outside corosync.conf that would take effect when this node restarts. */
export async function findPendingQdeviceAndDrbdChanges(): Promise<ChangedFiles> {
  // Only root may open these directories, but any user can read their modification time.
  const certificatesChangedAt = await readModificationTime(
    '/etc/corosync/qdevice/net/nssdb',
  );
  const qdeviceStartedAt = await readModificationTime(QDEVICE_RUN_DIRECTORY);
  const usesCertificates = !Number.isNaN(certificatesChangedAt - qdeviceStartedAt);
  const haveChanged =
    usesCertificates && hasChangedSinceRead(certificatesChangedAt, qdeviceStartedAt);
  return {
    markers: [
      ...(haveChanged ? [QDEVICE_CERTS_CHANGED_MARKER] : []),
      ...((await isDrbdMissingAfterReboot()) ? [DRBD_MODULE_MISSING_MARKER] : []),
    ],
    areCertificatesUnknown: haveChanged === undefined,
  };
}

/** Reads a file's modification time, in milliseconds since the epoch. NaN if it is missing. */
const readModificationTime = (path: string): Promise<number> =>
  stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => Number.NaN,
  );

/** Reads when a file last changed. Unlike the modification time, `cp -p` cannot preserve that. */
export const readChangeTime = (path: string): Promise<number> =>
  stat(path).then(
    ({ ctimeMs }) => ctimeMs,
    () => Number.NaN,
  );

/** Identifies a file. ext4 reuses inode numbers, and the tmpfs of older kernels has no birth time. */
export const readFileId = (path: string): Promise<string | undefined> =>
  stat(path).then(
    ({ ino, birthtimeMs }) => `${ino} ${birthtimeMs}`,
    () => undefined,
  );
