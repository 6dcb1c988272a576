// Builds the messages that an exporter sends about its own node. sender.ts decides when.

import {
  encodeUnpacedReport,
  MAX_UNPACED_HISTORY_BYTES,
} from '../compat/unpaced-report.ts';
import { MAX_DATAGRAM_BYTES, splitIntoDatagrams } from '../formats/datagrams.ts';
import {
  appendSendTimeToReport,
  computeDetailsId,
  encodeHistoryMessage,
  encodePeerReport,
} from '../formats/peer-messages.ts';
import type { LinkQualityPeerReport } from '../model/link-quality.ts';
import type { NodeReportSharedWithPeers } from '../model/peers.ts';
import { type HistoryItem, toWireHistory } from './history-deliveries.ts';

/** A larger failover prediction is sent apart from the report. With it, that takes two datagrams. */
const MAX_INLINE_PREDICTION_BYTES = 1_000;
/** More items than this never fit into one datagram. */
const MAX_ITEMS_PER_DATAGRAM = 40;

/** A failover prediction that is too large to be a part of the report. */
export interface SeparatePrediction {
  readonly id: string;
  readonly bytes: number;
  /** The CPG messages that carry it. There are none if it exceeds a limit. */
  readonly datagrams: readonly string[];
}

/** Prepares an encoded failover prediction for sending, unless it fits into the report. */
export function separatePrediction(json: string): SeparatePrediction | undefined {
  const bytes = Buffer.byteLength(json);
  if (bytes <= MAX_INLINE_PREDICTION_BYTES) return undefined;
  return { id: computeDetailsId(json), bytes, datagrams: splitIntoDatagrams(json) };
}

/** Returns a report without the values that `encodePredictionMessage()` carries. */
export const omitPrediction = (
  report: NodeReportSharedWithPeers,
): NodeReportSharedWithPeers => ({
  ...report,
  blockedResources: undefined,
  failoverBlockers: undefined,
});

/**
 * Describes the quality of the links so coarsely that the jitter of a measurement does not
 * change the text: latency and loss only count to a factor of two.
 */
export function summarizeLinkQuality(
  quality: LinkQualityPeerReport | undefined,
): string {
  const coarsen = (value = 0): number => Math.round(Math.log2(value));
  const conspicuousLinks = quality?.conspicuousLinks.map((each) => ({
    ...each,
    recentLatencySeconds: undefined,
    sustainedLatencySeconds: coarsen(each.sustainedLatencySeconds),
    lossRatio: coarsen(each.lossRatio),
  }));
  return JSON.stringify({ ...quality, conspicuousLinks });
}

/** Returns the CPG messages that carry a report to current exporters. */
export const buildReportDatagrams = (
  report: NodeReportSharedWithPeers,
  predictionId: string | undefined,
): readonly string[] =>
  splitIntoDatagrams(
    appendSendTimeToReport(encodePeerReport(report, predictionId), Date.now()),
  );

/**
 * Returns the one message in which exporters before 0.8.0 accept a report, with the first of
 * the history items. On a troubled network, those take no more than a datagram.
 */
export function buildUnpacedReport(
  report: NodeReportSharedWithPeers,
  predictionId: string | undefined,
  items: readonly HistoryItem[],
  isCalm: boolean,
): string {
  const maxBytes = isCalm ? MAX_UNPACED_HISTORY_BYTES : MAX_DATAGRAM_BYTES;
  const batch = takeItems(items, (each) => measureBytes(each) <= maxBytes);
  const text = encodeUnpacedReport(report, predictionId, toWireHistory(batch));
  return appendSendTimeToReport(text, Date.now());
}

/** Whether a history item is small enough to be sent to exporters before 0.8.0. */
export const fitsIntoUnpacedReport = (item: HistoryItem): boolean =>
  measureBytes([item]) <= MAX_UNPACED_HISTORY_BYTES;

/**
 * Returns the CPG message with as many of the first history items as fit into a datagram. Only
 * a single, large item takes several.
 */
export function buildHistoryDatagrams(
  items: readonly HistoryItem[],
  { boot, clockSteps }: NodeReportSharedWithPeers,
): readonly string[] {
  const now = Date.now();
  const encode = (batch: readonly HistoryItem[]): readonly string[] => {
    const json = encodeHistoryMessage({ ...toWireHistory(batch), boot, clockSteps });
    return splitIntoDatagrams(appendSendTimeToReport(json, now));
  };
  return encode(takeItems(items, (batch) => encode(batch).length === 1));
}

const measureBytes = (items: readonly HistoryItem[]): number =>
  Buffer.byteLength(JSON.stringify(items));

/** Returns as many of the first items as fit, and at least one. It searches by bisection. */
function takeItems(
  items: readonly HistoryItem[],
  fit: (batch: readonly HistoryItem[]) => boolean,
): readonly HistoryItem[] {
  let [fitting, tooMany] = [1, Math.min(items.length, MAX_ITEMS_PER_DATAGRAM) + 1];
  while (tooMany - fitting > 1) {
    const count = Math.floor((fitting + tooMany) / 2);
    if (fit(items.slice(0, count))) fitting = count;
    else tooMany = count;
  }
  return items.slice(0, fitting);
}
