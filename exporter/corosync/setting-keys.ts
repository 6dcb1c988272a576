import { LINK_NUMBERS } from './nodelist.ts';

/** Returns the cmap keys of the names in a section. White space separates the names. */
export const addSection = (section: string, names: string): readonly string[] =>
  names.split(/\s+/).map((name) => `${section}.${name}`);

/** The options of votequorum(5), some of which an operator can set in cmap by hand. */
export const VOTEQUORUM_KEYS: readonly string[] = addSection(
  'quorum',
  `allow_downscale auto_tie_breaker auto_tie_breaker_node expected_votes
  expected_votes_tracking last_man_standing last_man_standing_window two_node votes
  wait_for_all`,
);

/**
 * The keys of the sections `totem` and `quorum` in Corosync 2.4 to 3.1.10, except the secret
 * `totem.key`. Peers compare a hash of exactly these keys, so the list must not change. A
 * newer key is found by its name in corosync.conf.
 */
export const KNOWN_SETTING_KEYS: ReadonlySet<string> = new Set([
  ...addSection(
    'totem',
    `block_unlisted_ips cancel_token_hold_on_retransmit clear_node_high_bit cluster_name
    config_version consensus crypto_cipher crypto_hash crypto_model crypto_type downcheck
    fail_recv_const heartbeat_failures_allowed hold ip_dscp ip_version join keyfile
    knet_compression_level knet_compression_model knet_compression_threshold knet_mtu
    knet_pmtud_interval link_mode max_messages max_network_delay merge miss_count_const
    netmtu nodeid rrp_autorecovery_check_timeout rrp_mode rrp_problem_count_mcast_threshold
    rrp_problem_count_threshold rrp_problem_count_timeout rrp_token_expired_timeout secauth
    send_join seqno_unchanged_const threads token token_coefficient token_retransmit
    token_retransmits_before_loss_const token_warning transport version vsftype window_size`,
  ),
  ...LINK_NUMBERS.flatMap((number) =>
    addSection(
      `totem.interface.${number}`,
      `bindnetaddr broadcast knet_link_priority knet_ping_interval knet_ping_precision
      knet_ping_timeout knet_pong_count knet_transport mcastaddr mcastport ttl`,
    ),
  ),
  ...VOTEQUORUM_KEYS,
  ...addSection('quorum', 'leaving_timeout provider'),
  ...addSection(
    'quorum.device',
    `master_wins model sync_timeout timeout votes heuristics.interval heuristics.mode
    heuristics.sync_timeout heuristics.timeout net.algorithm net.connect_timeout
    net.force_ip_version net.host net.keep_active_partition_tie_breaker net.port
    net.tie_breaker net.tls`,
  ),
]);

/** Whether a name is a valid cmap key in the sections `totem` and `quorum`, and no secret. */
export const isSettingKey = (key: string): boolean =>
  /^(totem|quorum)\.[\w./:-]*$/.test(key) && key.length < 255 && key !== 'totem.key';
