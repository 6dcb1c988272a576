/** The keys below `stats.srp.` that every release of Corosync has. See cmap_keys(7). */
export interface TotemStats {
  readonly operational_token_lost: number;
  readonly mcast_retx: number;
  readonly consensus_timeouts: number;
  /** The average time between two arrivals of the token, in milliseconds. */
  readonly mtt_rx_token: number;
  readonly firewall_enabled_or_nic_failure: number;
}

/** The period that the checks for packet loss and scheduling delays look back on. */
export const TOTEM_ERROR_LOOKBACK_MS = 3 * 60_000;

/** The increase of the totem error counters within `TOTEM_ERROR_LOOKBACK_MS`. */
export interface RecentTotemErrors {
  readonly tokenLosses: number;
  readonly retransmits: number;
  /** How long ago each token loss of the last hour was noticed. */
  readonly tokenLossAgesMs?: readonly number[];
}
