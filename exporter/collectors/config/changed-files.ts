import { stat } from 'node:fs/promises';
import {
  DRBD_MODULE_MISSING_MARKER,
  QDEVICE_CERTS_CHANGED_MARKER,
} from '../../model/pending-changes.ts';
import { isDrbdMissingAfterReboot } from './drbd-module.ts';
import { QDEVICE_RUN_DIRECTORY } from './qdevice-settings.ts';

/**
 * Lists the changes outside corosync.conf that would take effect when this node restarts:
 * `certificates` if the quorum device has new certificates, and `drbd` if the next kernel
 * lacks the DRBD module.
 */
export async function findPendingQdeviceAndDrbdChanges(): Promise<readonly string[]> {
  // Only root may open these directories, but any user can read their modification time.
  const certificatesChangedAt = await readModificationTime(
    '/etc/corosync/qdevice/net/nssdb',
  );
  const qdeviceStartedAt = await readModificationTime(QDEVICE_RUN_DIRECTORY);
  return [
    ...(certificatesChangedAt > qdeviceStartedAt ? [QDEVICE_CERTS_CHANGED_MARKER] : []),
    ...((await isDrbdMissingAfterReboot()) ? [DRBD_MODULE_MISSING_MARKER] : []),
  ];
}

/**
 * Reads a file's modification time, in milliseconds since the epoch. Resolves to NaN for a
 * missing file, so that every comparison is false.
 */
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
