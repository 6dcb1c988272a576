// The key `links` of a peer report. docs/development/formats/peer-messages.md describes it.

import type { LinkQualityPeerReport } from '../model/link-quality.ts';
import { isBoolean, isListOf, type Validator } from '../util/validate.ts';

/** A node's link quality, with the keys under which it is sent to the other exporters. */
export interface WireLinkQualityReport {
  readonly mtu: Readonly<Record<number, number>>;
  readonly paths: readonly WirePath[];
  readonly isolations: number;
}

interface WirePath {
  readonly to: number;
  readonly link: number;
  readonly rtt?: number | undefined;
  readonly minRtt?: number | undefined;
  readonly loss?: number | undefined;
  readonly episodes?: number | undefined;
  readonly recurring?: boolean | undefined;
  readonly mtu?: number | undefined;
}

/** Converts a node's link quality to the format of peer messages, without default values. */
export const encodeLinkQualityReport = (
  report: LinkQualityPeerReport,
): WireLinkQualityReport => ({
  mtu: report.largestMtuBytesByLink,
  paths: report.conspicuousLinks.map((each) => ({
    to: each.peerId,
    link: each.link,
    rtt: each.recentLatencySeconds,
    minRtt: each.sustainedLatencySeconds,
    loss: each.lossRatio,
    episodes: each.lossEpisodes || undefined,
    recurring: each.isLossRecurring || undefined,
    mtu: each.mtuBytes,
  })),
  isolations: report.networkIsolations,
});

/** Converts a node's link quality from the format of peer messages. */
export const decodeLinkQualityReport = (
  report: WireLinkQualityReport,
): LinkQualityPeerReport => ({
  largestMtuBytesByLink: report.mtu,
  conspicuousLinks: report.paths.map((each) => ({
    peerId: each.to,
    link: each.link,
    recentLatencySeconds: each.rtt,
    sustainedLatencySeconds: each.minRtt,
    lossRatio: each.loss,
    lossEpisodes: each.episodes ?? 0,
    isLossRecurring: each.recurring ?? false,
    mtuBytes: each.mtu,
  })),
  networkIsolations: report.isolations,
});

const isMeasurement: Validator = (value) =>
  Number.isFinite(value) && Number(value) >= 0;

/** knet has at most eight links. */
const isLinkNumberText = (text: string): boolean => /^[0-7]$/.test(text);

const isWirePath: Validator = (value) => {
  const {
    to,
    link,
    rtt,
    minRtt,
    loss,
    episodes,
    recurring = false,
    mtu,
  } = Object(value);
  return (
    [to, link].every(Number.isInteger) &&
    isLinkNumberText(String(link)) &&
    isBoolean(recurring) &&
    [rtt, minRtt, loss, episodes, mtu].every(
      (each) => each === undefined || isMeasurement(each),
    )
  );
};

/** Whether a value in a received peer report is a valid `WireLinkQualityReport`. */
export const isWireLinkQualityReport: Validator = (value) => {
  const { mtu, paths, isolations } = Object(value);
  return (
    typeof mtu === 'object' &&
    mtu !== null &&
    Object.entries(mtu).every(
      ([link, bytes]) => isLinkNumberText(link) && isMeasurement(bytes),
    ) &&
    isListOf(isWirePath)(paths) &&
    isMeasurement(isolations)
  );
};
