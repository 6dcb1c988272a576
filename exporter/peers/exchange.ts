import { setTimeout as sleep } from 'node:timers/promises';
import { CorosyncError, type CpgEvent, CsError } from '../../src/index.ts';
import type { CpgConnection } from '../corosync-client/client.ts';
import type {
  ExporterCpgGroupStats,
  NodeReportSharedWithPeers,
} from '../model/peers.ts';
import {
  computeCompleteReportId,
  decodeCompressedReportMessage,
  encodeCompressedReportMessage,
  MAX_COMPRESSED_REPORT_KIB,
} from './compressed-report.ts';
import {
  appendSendTimeToReport,
  decodePeerReport,
  encodeCompletePeerReport,
  encodePeerReport,
  findCompleteReportId,
  fitsIntoOnePeerMessage,
  MAX_PEER_REPORT_BYTES,
  NO_OP_PEER_MESSAGE,
  splitSendTimeFromReport,
} from './legacy-protocol.ts';

/** However often the exporter is scraped, it repeats a report at most once in this time. */
const MIN_RESEND_INTERVAL_MS = 1_000;
const SEND_RETRY_DELAY_MS = 50;
/** A report expires if its sender has not repeated it for this long. */
const REPORT_TTL_MS = 45_000;

interface CachedReport {
  readonly report: NodeReportSharedWithPeers;
  /** The text of the CPG message from which the report was decoded, without the send time. */
  readonly content?: string;
  /** When the report was received, on the monotonic clock. */
  readonly receivedAt: number;
}

/** The messages that carry one version of the local node's report. */
interface OutgoingReport {
  readonly completeJson: string;
  /** The report, shortened if necessary to the size that all versions accept. */
  readonly message: string;
  /** The complete report, if `message` is shortened and the compressed limits allow it. */
  readonly compressedMessage?: string | undefined;
}

/**
 * Who receives all of the local node's report: every exporter, only those of version 0.7.0 and
 * later, or none.
 */
export type CompleteReportRecipients = 'all' | 'currentVersions' | 'none';

/**
 * Sends the local node's report to the other exporters in their CPG group, and caches
 * theirs. This lets each exporter show the whole cluster, such as the links of every node.
 */
export class PeerReportExchange {
  readonly #reports = new Map<number, CachedReport>();
  /** The last compressed report of each peer. Its shortened report puts it into effect. */
  readonly #completeReports = new Map<
    number,
    { readonly id: string; readonly report: NodeReportSharedWithPeers | undefined }
  >();
  #lastSent: OutgoingReport = { completeJson: '', message: NO_OP_PEER_MESSAGE };
  /** The compressed message that all present members of the group have been sent. */
  #distributedCompressedMessage: string | undefined;
  #lastSentAt = Number.NEGATIVE_INFINITY;
  readonly #confchgByReason: Record<number, number> = {};
  #deliveries = 0;

  get stats(): ExporterCpgGroupStats {
    return { confchg: { ...this.#confchgByReason }, deliveries: this.#deliveries };
  }

  /** Who can read all of the report that was last sent. */
  get completeReportRecipients(): CompleteReportRecipients {
    const { completeJson, message, compressedMessage } = this.#lastSent;
    if (completeJson === '' || completeJson === message) return 'all';
    return compressedMessage === undefined ? 'none' : 'currentVersions';
  }

  /** Returns the reports that had not expired at a time on the monotonic clock, by node ID. */
  getReports(time: number): Record<number, NodeReportSharedWithPeers> {
    const reports: Record<number, NodeReportSharedWithPeers> = {};
    for (const [nodeId, { report, receivedAt }] of this.#reports)
      if (time - receivedAt < REPORT_TTL_MS) reports[nodeId] = report;
    return reports;
  }

  /** Forgets all reports. Call it after joining the group on a new connection. */
  reset(): void {
    this.#reports.clear();
    this.#completeReports.clear();
    this.#distributedCompressedMessage = undefined;
    this.#lastSentAt = Number.NEGATIVE_INFINITY;
  }

  /** Caches the local node's report, without waiting for Corosync to deliver it. */
  storeLocalReport(localId: number, report: NodeReportSharedWithPeers): void {
    this.#reports.set(localId, { report, receivedAt: performance.now() });
  }

  /** Sends the local node's report, unless it is the same as the last one sent. */
  async sendIfChanged(
    cpg: CpgConnection,
    report: NodeReportSharedWithPeers,
  ): Promise<void> {
    const completeJson = encodeCompletePeerReport(report);
    const isChanged = completeJson !== this.#lastSent.completeJson;
    const outgoing = isChanged
      ? buildOutgoingReport(report, completeJson)
      : this.#lastSent;
    const { compressedMessage } = outgoing;
    if (!isChanged && compressedMessage === this.#distributedCompressedMessage) return;
    // An exporter that joins during the call resets this, and gets the message next time.
    this.#distributedCompressedMessage = compressedMessage;
    const isSent =
      (compressedMessage === undefined ||
        (await tryMulticast(cpg, compressedMessage))) &&
      (await this.#trySend(cpg, outgoing));
    if (!isSent) this.#distributedCompressedMessage = undefined;
  }

  /**
   * Sends the last report again, and retries until Corosync accepts it. Corosync accepts no
   * messages during a membership change.
   */
  async resend(cpg: CpgConnection, isConnected: () => boolean): Promise<void> {
    if (performance.now() - this.#lastSentAt < MIN_RESEND_INTERVAL_MS) return;
    // If Corosync dies during the change, its flow control flag stays set in the shared
    // memory, and the library would refuse messages forever.
    while (!(await this.#trySend(cpg, this.#lastSent)) && isConnected())
      await sleep(SEND_RETRY_DELAY_MS);
  }

  /** Handles an event in the CPG group of the peer reports. */
  handle(event: CpgEvent): void {
    if (event.kind === 'deliver') {
      this.#deliveries += 1;
      if (event.message.byteLength > MAX_COMPRESSED_REPORT_KIB * 1024) return;
      const text = Buffer.from(event.message).toString();
      const json = decodeCompressedReportMessage(text);
      if (json !== undefined) {
        const complete = {
          id: computeCompleteReportId(json),
          report: decodePeerReport(json),
        };
        this.#completeReports.set(event.nodeid, complete);
      } else if (event.message.byteLength <= MAX_PEER_REPORT_BYTES) {
        this.#receive(event.nodeid, text);
      }
    } else if (event.kind === 'confchg') {
      for (const { reason } of [...event.joined, ...event.left])
        this.#confchgByReason[reason] = (this.#confchgByReason[reason] ?? 0) + 1;
      for (const { nodeid } of event.left) {
        this.#reports.delete(nodeid);
        this.#completeReports.delete(nodeid);
      }
      if (event.joined.length > 0) this.#distributedCompressedMessage = undefined;
    }
  }

  #receive(nodeId: number, text: string): void {
    const { content, sentAtMs } = splitSendTimeFromReport(text);
    const cached = this.#reports.get(nodeId);
    const complete = this.#completeReports.get(nodeId);
    const isReferenced = complete && complete.id === findCompleteReportId(content);
    if (!isReferenced) this.#completeReports.delete(nodeId);
    const report =
      (isReferenced && complete.report) ||
      (content === cached?.content ? cached.report : decodePeerReport(content));
    if (report === undefined) return;
    this.#reports.set(nodeId, {
      report:
        sentAtMs === undefined
          ? report
          : { ...report, clock: sentAtMs, receivedAtMonotonicMs: performance.now() },
      content,
      receivedAt: performance.now(),
    });
  }

  async #trySend(cpg: CpgConnection, outgoing: OutgoingReport): Promise<boolean> {
    if (
      !(await tryMulticast(cpg, appendSendTimeToReport(outgoing.message, Date.now())))
    )
      return false;
    this.#lastSent = outgoing;
    this.#lastSentAt = performance.now();
    return true;
  }
}

/** Multicasts a message once. Resolves to false if Corosync accepts no messages now. */
async function tryMulticast(cpg: CpgConnection, message: string): Promise<boolean> {
  try {
    await cpg.mcastJoined(Buffer.from(message));
    return true;
  } catch (error) {
    if (error instanceof CorosyncError && error.code === CsError.CS_ERR_TRY_AGAIN)
      return false;
    throw error;
  }
}

function buildOutgoingReport(
  report: NodeReportSharedWithPeers,
  completeJson: string,
): OutgoingReport {
  if (fitsIntoOnePeerMessage(completeJson))
    return { completeJson, message: completeJson };
  const compressedMessage = encodeCompressedReportMessage(completeJson);
  const id = compressedMessage && computeCompleteReportId(completeJson);
  const { quorate, boot, answersDryRun } = report;
  // Repeating the previous report instead would keep stale values alive at the peers.
  const message =
    encodePeerReport(report, id) ??
    encodePeerReport({ quorate, boot, answersDryRun, stays: [] }, id) ??
    NO_OP_PEER_MESSAGE;
  return { completeJson, message, compressedMessage };
}
