const KEY_NAMES = [
  'connected',
  'down_count',
  'mtu',
  'latency_ave',
  'latency_samples',
  'rx_pong_packets',
  'tx_ping_packets',
  'tx_ping_retries',
] as const;

/** The keys of one knet link in the stats map, by their last component. */
export type KnetLinkKeys = Readonly<Record<(typeof KEY_NAMES)[number], string>>;

/** Returns the keys of the link with this number to a node. */
export const buildKnetLinkKeys = (nodeId: number, number: number): KnetLinkKeys =>
  Object.fromEntries(
    KEY_NAMES.map((name) => [name, `stats.knet.node${nodeId}.link${number}.${name}`]),
  ) as KnetLinkKeys;
