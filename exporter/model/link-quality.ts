/** How many pings were sent on a link, and how many of them got no reply. */
export interface PingCounts {
  readonly sent: number;
  readonly lost: number;
}

/** What one node has measured on one knet link to one peer. Undefined means unknown. */
export interface MeasuredLinkQuality {
  /** The mean round trip between the last two readings, which are 10 to 16 s apart. */
  readonly recentLatencySeconds?: number | undefined;
  /** The lowest of the last three values of `recentLatencySeconds`. */
  readonly sustainedLatencySeconds?: number | undefined;
  /** The share of pings without a reply in the last ten minutes, from 0 to 1. */
  readonly lossRatio?: number | undefined;
  /**
   * How often pings were lost within the last hour while the peer stayed a member. All losses
   * between two readings count once, and so does an outage of any length.
   */
  readonly lossEpisodes: number;
  /**
   * The pings of the last 45 seconds, or since the peer has joined. It is undefined while the
   * link is down, and is not sent to the peers.
   */
  readonly recentPings?: PingCounts | undefined;
  /** Pings have been lost repeatedly, and that has not stopped. */
  readonly isLossRecurring: boolean;
  /** The largest payload that knet can send, which is the path MTU less all headers. */
  readonly mtuBytes?: number | undefined;
}

/** The measurements of one link to one peer, as an exporter sends them to the others. */
export interface ReportedLinkQuality extends MeasuredLinkQuality {
  readonly peerId: number;
  readonly link: number;
}

/**
 * The part of a peer report that describes the quality of the sender's links. On a healthy
 * network, it is short and does not change, whatever the size of the cluster.
 */
export interface LinkQualityPeerReport {
  /** The largest MTU towards any peer, by link number. */
  readonly largestMtuBytesByLink: Readonly<Record<number, number>>;
  /** The links with lost pings, a round trip above 5 ms, or less than the largest MTU. */
  readonly conspicuousLinks: readonly ReportedLinkQuality[];
  /** How often the network has cut the sender off from the cluster within the last hour. */
  readonly networkIsolations: number;
}
