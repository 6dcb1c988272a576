import type { ConfiguredNode } from './config.ts';
import { addSection } from './setting-keys.ts';

const NODE_KEYS = [
  ...addSection('stats.pg', 'msg_queue_avail msg_reserved'),
  ...addSection(
    'stats.srp',
    `avg_backlog_calc avg_token_workload commit_entered commit_token_lost
    consensus_timeouts continuous_gather continuous_sendmsg_failures
    firewall_enabled_or_nic_failure gather_entered gather_token_lost mcast_retx mcast_rx
    mcast_tx memb_commit_token_rx memb_commit_token_tx memb_join_rx memb_join_tx
    memb_merge_detect_rx memb_merge_detect_tx mtt_rx_token operational_entered
    operational_token_lost orf_token_rx orf_token_tx recovery_entered recovery_token_lost
    rx_msg_dropped time_since_token_last_received token_hold_cancel_rx token_hold_cancel_tx`,
  ),
  ...addSection(
    'stats.knet.handle',
    `rx_compress_time_ave rx_compress_time_max rx_compress_time_min
    rx_compressed_original_bytes rx_compressed_packets rx_compressed_size_bytes
    rx_crypt_packets rx_crypt_time_ave rx_crypt_time_max rx_crypt_time_min
    tx_compress_time_ave tx_compress_time_max tx_compress_time_min
    tx_compressed_original_bytes tx_compressed_packets tx_compressed_size_bytes
    tx_crypt_byte_overhead tx_crypt_packets tx_crypt_time_ave tx_crypt_time_max
    tx_crypt_time_min tx_uncompressed_packets`,
  ),
  ...addSection('stats.ipcs.global', 'active closed'),
];

const LINK_NAMES = `connected down_count enabled latency_ave latency_max latency_min
  latency_samples mtu rx_data_bytes rx_data_packets rx_ping_bytes rx_ping_packets
  rx_pmtu_bytes rx_pmtu_packets rx_pong_bytes rx_pong_packets rx_total_bytes
  rx_total_packets rx_total_retries tx_data_bytes tx_data_errors tx_data_packets
  tx_data_retries tx_ping_bytes tx_ping_errors tx_ping_packets tx_ping_retries
  tx_pmtu_bytes tx_pmtu_errors tx_pmtu_packets tx_pmtu_retries tx_pong_bytes
  tx_pong_errors tx_pong_packets tx_pong_retries tx_total_bytes tx_total_errors
  tx_total_packets up_count`;

/**
 * Lists the keys of the stats map that `collector.stats` can select, as of Corosync 3.1.10.
 * Before 3.1.4, Corosync can crash if a reload removes a link while a client lists the map.
 */
export function listStatsKeys(
  nodes: readonly ConfiguredNode[],
  localId: number | undefined,
): readonly string[] {
  const links = nodes.flatMap(({ id, links }) =>
    // knet gives each node a single loopback link to itself.
    id === localId
      ? [`node${id}.link0`]
      : links.map(({ number }) => `node${id}.link${number}`),
  );
  return [
    ...NODE_KEYS,
    ...links.flatMap((link) => addSection(`stats.knet.${link}`, LINK_NAMES)),
  ];
}
