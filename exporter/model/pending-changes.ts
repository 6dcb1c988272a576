/**
 * The entry in a node's `pendingChanges` list which means that the qdevice certificates have
 * changed since corosync-qdevice started.
 */
export const QDEVICE_CERTS_CHANGED_MARKER = 'certificates';

/**
 * The entry in a node's `pendingChanges` list which means that a reload has changed
 * `quorum.device` since corosync-qdevice started.
 */
export const QDEVICE_SETTINGS_CHANGED_MARKER = 'qdevice';

/**
 * The entry in a node's `pendingChanges` list which means that the kernel of the next boot
 * lacks the DRBD module.
 */
export const DRBD_MODULE_MISSING_MARKER = 'drbd';

/**
 * The entry in a node's `pendingChanges` list which means that Corosync would reject the
 * syntax of corosync.conf or, if the list also has keys, their combination.
 */
export const CONFIG_SYNTAX_ERROR_MARKER = 'syntax';

/**
 * Whether an entry in a node's `pendingChanges` list is one of the special values
 * `certificates`, `qdevice`, `drbd` or `syntax`, and not the name of a corosync.conf key.
 */
export const isPendingChangeMarker = (name: string): boolean =>
  name === QDEVICE_CERTS_CHANGED_MARKER ||
  name === QDEVICE_SETTINGS_CHANGED_MARKER ||
  name === DRBD_MODULE_MISSING_MARKER ||
  name === CONFIG_SYNTAX_ERROR_MARKER;

/**
 * Returns the edited, but not yet applied, corosync.conf keys in a node's `pendingChanges`
 * list. It drops the entries for corosync-qdevice, the DRBD module and a syntax error.
 */
export const selectUnappliedConfigKeys = (
  pendingChanges: readonly string[] = [],
): readonly string[] => pendingChanges.filter((name) => !isPendingChangeMarker(name));

/** The keys of corosync.conf, without their sections, that Corosync applies at a reload. */
const KEYS_APPLIED_BY_RELOAD: ReadonlySet<string> = new Set([
  // totem
  'block_unlisted_ips',
  'cancel_token_hold_on_retransmit',
  'config_version',
  'consensus',
  'downcheck',
  'fail_recv_const',
  'heartbeat_failures_allowed',
  'hold',
  'join',
  'knet_compression_level',
  'knet_compression_model',
  'knet_compression_threshold',
  'knet_mtu',
  'knet_pmtud_interval',
  'max_messages',
  'max_network_delay',
  'merge',
  'miss_count_const',
  'send_join',
  'seqno_unchanged_const',
  'token',
  'token_coefficient',
  'token_retransmit',
  'token_retransmits_before_loss_const',
  'token_warning',
  'window_size',
  // totem, since Corosync 3.1.0. An older one keeps the old values in cmap.
  'crypto_cipher',
  'crypto_hash',
  'crypto_model',
  'keyfile',
  'secauth',
  // totem.interface
  'knet_link_priority',
  'knet_ping_interval',
  'knet_ping_precision',
  'knet_ping_timeout',
  'knet_pong_count',
  // nodelist.node, besides ringX_addr
  'name',
  'nodeid',
  'quorum_votes',
  // quorum
  'expected_votes',
  'two_node',
  'votes',
  // quorum.device, besides exec_NAME. corosync-qdevice needs a restart after the reload.
  'algorithm',
  'connect_timeout',
  'force_ip_version',
  'host',
  'interval',
  'keep_active_partition_tie_breaker',
  'mode',
  'model',
  'port',
  'sync_timeout',
  'tie_breaker',
  'timeout',
  'tls',
]);

/**
 * Whether a key of corosync.conf, without its section, takes effect only when Corosync starts.
 * That is true of every key that a reload is not known to apply.
 */
export const needsCorosyncRestart = (key: string): boolean =>
  !KEYS_APPLIED_BY_RELOAD.has(key) && !/^(ring\d_addr|exec_.*)$/.test(key);
