// Builds the messages that an exporter sends about its own node. sender.ts decides when.

import { splitIntoDatagrams } from '../formats/datagrams.ts';
import {
  appendSendTime,
  computePredictionId,
  encodePeerGroupMessage,
} from '../formats/peer-messages.ts';
import type { LinkQualityPeerReport } from '../model/link-quality.ts';
import type { NodeReportSharedWithPeers } from '../model/peers.ts';
import { type HistoryItem, toSharedHistory } from './history-deliveries.ts';

/** A larger failover prediction is sent apart from the report. With it, that takes two datagrams. */
const MAX_INLINE_PREDICTION_BYTES = 1_000;
/** More items than this never fit into one datagram. */
const MAX_ITEMS_PER_DATAGRAM = 40;

/** A failover prediction that is too large to be a part of the report. */
export interface SeparatePrediction {
  readonly id: string;
  /** The CPG messages that carry it. There are none if it exceeds a limit. */
  readonly datagrams: readonly string[];
}

/** Prepares an encoded failover prediction for sending, unless it fits into the report. */
export function separatePrediction(json: string): SeparatePrediction | undefined {
  if (Buffer.byteLength(json) <= MAX_INLINE_PREDICTION_BYTES) return undefined;
  return { id: computePredictionId(json), datagrams: splitIntoDatagrams(json) };
}

/** Returns a report without the values that a prediction message carries. */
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

/** Returns the CPG messages that carry a report. */
export const buildReportDatagrams = (
  report: NodeReportSharedWithPeers,
  predictionId: string | undefined,
): readonly string[] =>
  splitIntoDatagrams(
    appendSendTime(
      encodePeerGroupMessage({ kind: 'report', report, predictionId }),
      Date.now(),
    ),
  );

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
    const history = { ...toSharedHistory(batch), bootId: boot, clockSteps };
    const json = encodePeerGroupMessage({ kind: 'history', history });
    return splitIntoDatagrams(appendSendTime(json, now));
  };
  return encode(takeItems(items, (batch) => encode(batch).length === 1));
}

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
