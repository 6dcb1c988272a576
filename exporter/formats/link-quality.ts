// The key `links` of a peer report. docs/development/formats/peer-messages.md describes it.

import type {
  LinkQualityPeerReport,
  ReportedLinkQuality,
} from '../model/link-quality.ts';
import {
  BOOLEAN,
  type Codec,
  checked,
  INTEGER,
  listOf,
  objectOf,
  omittingDefault,
  optional,
  recordOf,
} from './codec.ts';

const MEASUREMENT: Codec<number> = checked(
  (json) => Number.isFinite(json) && Number(json) >= 0,
);

/** knet has at most eight links. */
const LINK_NUMBER_PATTERN = /^[0-7]$/;
const LINK_NUMBER: Codec<number> = checked(
  (json) => Number.isInteger(json) && LINK_NUMBER_PATTERN.test(`${json}`),
);

const PATH = objectOf<Omit<ReportedLinkQuality, 'recentPings'>>({
  peerId: ['to', INTEGER],
  link: LINK_NUMBER,
  recentLatencySeconds: ['rtt', optional(MEASUREMENT)],
  sustainedLatencySeconds: ['minRtt', optional(MEASUREMENT)],
  lossRatio: ['loss', optional(MEASUREMENT)],
  lossEpisodes: ['episodes', omittingDefault(0, MEASUREMENT)],
  isLossRecurring: ['recurring', omittingDefault(false, BOOLEAN)],
  mtuBytes: ['mtu', optional(MEASUREMENT)],
});

/** A node's link quality, as it is sent to the other exporters. */
export const LINK_QUALITY: Codec<LinkQualityPeerReport> =
  objectOf<LinkQualityPeerReport>({
    largestMtuBytesByLink: ['mtu', recordOf(MEASUREMENT, LINK_NUMBER_PATTERN)],
    conspicuousLinks: ['paths', listOf(PATH)],
    networkIsolations: ['isolations', MEASUREMENT],
  });
