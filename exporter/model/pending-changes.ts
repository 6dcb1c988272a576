/**
 * The entry in a node's `pendingChanges` list which means that the qdevice certificates have
 * changed since corosync-qdevice started.
 */
export const QDEVICE_CERTS_CHANGED_MARKER = 'certificates';

/**
 * The entry in a node's `pendingChanges` list which means that the kernel of the next boot
 * lacks the DRBD module.
 */
export const DRBD_MODULE_MISSING_MARKER = 'drbd';

/**
 * The entry in a node's `pendingChanges` list which means that Corosync would reject the
 * syntax of corosync.conf. Exporter release 0.6.0 treats the entry as a changed key, so it
 * also refuses to approve that node's reboot.
 */
export const CONFIG_SYNTAX_ERROR_MARKER = 'syntax';

/**
 * Whether an entry in a node's `pendingChanges` list is one of the special values
 * `certificates`, `drbd` or `syntax`, and not the name of a corosync.conf key.
 */
export const isPendingChangeMarker = (name: string): boolean =>
  name === QDEVICE_CERTS_CHANGED_MARKER ||
  name === DRBD_MODULE_MISSING_MARKER ||
  name === CONFIG_SYNTAX_ERROR_MARKER;

/**
 * Returns the edited, but not yet applied, corosync.conf keys in a node's `pendingChanges`
 * list. It drops the entries for qdevice certificates, the DRBD module and a syntax error.
 */
export const selectUnappliedConfigKeys = (
  pendingChanges: readonly string[] = [],
): readonly string[] => pendingChanges.filter((name) => !isPendingChangeMarker(name));

/** The keys of corosync.conf, without their sections, that a reload does not apply. */
export const KEYS_NEEDING_RESTART: ReadonlySet<string> = new Set([
  'version',
  'transport',
  'knet_transport',
  'cluster_name',
  'ip_version',
  'ip_dscp',
  'netmtu',
  'threads',
  'rrp_mode',
  'bindnetaddr',
  'broadcast',
  'mcastaddr',
  'mcastport',
  'ttl',
  'provider',
  'wait_for_all',
  'auto_tie_breaker',
  'auto_tie_breaker_node',
  'last_man_standing',
  'last_man_standing_window',
  'allow_downscale',
  'expected_votes_tracking',
]);
