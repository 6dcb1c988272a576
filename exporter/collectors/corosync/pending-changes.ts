/** In a node's pending changes: the qdevice certificates are newer than the daemon. */
export const QDEVICE_CERTIFICATES = 'certificates';

/** In a node's pending changes: the newest installed kernel lacks the DRBD module. */
export const DRBD_MODULE = 'drbd';

/** Returns the keys of corosync.conf among a node's pending changes. */
export const listPendingConfigKeys = (
  pendingChanges: readonly string[] = [],
): readonly string[] =>
  pendingChanges.filter(
    (name) => name !== QDEVICE_CERTIFICATES && name !== DRBD_MODULE,
  );
