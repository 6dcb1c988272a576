// Writes the one message in which exporters before 0.8.0 accept a peer report and its history.
// docs/formats/peer-messages.md describes it.

import { toWireReport } from '../formats/peer-messages.ts';
import type { WirePeerHistory } from '../model/history-sync.ts';
import type { NodeReportSharedWithPeers } from '../model/peers.ts';

/** The size limit of a report for older exporters, without its history. They accept 16 KiB. */
export const MAX_UNPACED_REPORT_KIB = 12;
/** The history that fits beside such a report. */
export const MAX_UNPACED_HISTORY_BYTES = 3_900;
/**
 * The bytes of a peer report's size limit that are reserved for the timestamp that
 * `appendSendTimeToReport()` adds.
 */
const SEND_TIME_BYTES = 32;

/**
 * Encodes a peer report as JSON. To stay within the size limit, it drops the link quality first,
 * then the failover blockers, then the resource list, and then all but the node's identity.
 * `detailsId` refers to a prediction that is sent apart. `history` is added whatever its size.
 */
export function encodeUnpacedReport(
  report: NodeReportSharedWithPeers,
  detailsId: string | undefined,
  history: WirePeerHistory,
): string {
  const full = { ...toWireReport(report), clock: undefined };
  const withoutLinks = { ...full, links: undefined };
  const withoutBlockers = { ...withoutLinks, losses: undefined };
  const withoutResources = { ...withoutBlockers, notReady: undefined };
  const minimal = { ...withoutResources, down: undefined, unread: undefined };
  const fits = (candidate: object): boolean =>
    Buffer.byteLength(JSON.stringify(candidate)) <
    MAX_UNPACED_REPORT_KIB * 1024 - SEND_TIME_BYTES;
  const fitting = [full, withoutLinks, withoutBlockers, withoutResources].find(fits);
  return JSON.stringify({ ...(fitting ?? minimal), ...history, complete: detailsId });
}
