import { setTimeout as sleep } from 'node:timers/promises';
import { CorosyncError, type CpgEvent, CsError } from '../../src/index.ts';
import type { CpgConnection } from '../corosync-client/client.ts';
import type { ExporterCpgGroupStats, PeerExporterReport } from '../model/peers.ts';
import {
  appendSendTimeToReport,
  decodePeerReport,
  encodePeerReport,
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
  readonly report: PeerExporterReport;
  /** The text of the CPG message from which the report was decoded, without the send time. */
  readonly content?: string;
  /** When the report was received, on the monotonic clock. */
  readonly receivedAt: number;
}

/**
 * Sends the local node's report to the other exporters in their CPG group, and caches
 * theirs. This lets each exporter show the whole cluster, such as the links of every node.
 */
export class PeerReportExchange {
  readonly #reports = new Map<number, CachedReport>();
  #lastMessage = NO_OP_PEER_MESSAGE;
  #lastSentAt = Number.NEGATIVE_INFINITY;
  readonly #confchgByReason: Record<number, number> = {};
  #deliveries = 0;

  get stats(): ExporterCpgGroupStats {
    return { confchg: { ...this.#confchgByReason }, deliveries: this.#deliveries };
  }

  /** Returns the reports that had not expired at a time on the monotonic clock, by node ID. */
  getReports(time: number): Record<number, PeerExporterReport> {
    const reports: Record<number, PeerExporterReport> = {};
    for (const [nodeId, { report, receivedAt }] of this.#reports)
      if (time - receivedAt < REPORT_TTL_MS) reports[nodeId] = report;
    return reports;
  }

  /** Forgets all reports. Call it after joining the group on a new connection. */
  reset(): void {
    this.#reports.clear();
    this.#lastSentAt = Number.NEGATIVE_INFINITY;
  }

  /** Caches the local node's report, without waiting for Corosync to deliver it. */
  storeLocalReport(localId: number, report: PeerExporterReport): void {
    this.#reports.set(localId, { report, receivedAt: performance.now() });
  }

  /** Sends the local node's report, unless it is the same as the last one sent. */
  async sendIfChanged(cpg: CpgConnection, report: PeerExporterReport): Promise<void> {
    const message = encodePeerReport(report);
    if (message !== undefined && message !== this.#lastMessage)
      await this.#trySend(cpg, message);
  }

  /**
   * Sends the last report again, and retries until Corosync accepts it. Corosync accepts no
   * messages during a membership change.
   */
  async resend(cpg: CpgConnection, isConnected: () => boolean): Promise<void> {
    if (performance.now() - this.#lastSentAt < MIN_RESEND_INTERVAL_MS) return;
    // If Corosync dies during the change, its flow control flag stays set in the shared
    // memory, and the library would refuse messages forever.
    while (!(await this.#trySend(cpg, this.#lastMessage)) && isConnected())
      await sleep(SEND_RETRY_DELAY_MS);
  }

  /** Handles an event in the CPG group of the peer reports. */
  handle(event: CpgEvent): void {
    if (event.kind === 'deliver') {
      this.#deliveries += 1;
      if (event.message.byteLength <= MAX_PEER_REPORT_BYTES)
        this.#receive(event.nodeid, Buffer.from(event.message).toString());
    } else if (event.kind === 'confchg') {
      for (const { reason } of [...event.joined, ...event.left])
        this.#confchgByReason[reason] = (this.#confchgByReason[reason] ?? 0) + 1;
      for (const { nodeid } of event.left) this.#reports.delete(nodeid);
    }
  }

  #receive(nodeId: number, text: string): void {
    const { content, sentAtMs } = splitSendTimeFromReport(text);
    const cached = this.#reports.get(nodeId);
    const report =
      content === cached?.content ? cached.report : decodePeerReport(content);
    if (report === undefined) return;
    this.#reports.set(nodeId, {
      report: sentAtMs === undefined ? report : { ...report, clock: sentAtMs },
      content,
      receivedAt: performance.now(),
    });
  }

  /**
   * Multicasts a message to the exporters' CPG group once. Resolves to false if Corosync
   * accepts no messages now.
   */
  async #trySend(cpg: CpgConnection, message: string): Promise<boolean> {
    try {
      await cpg.mcastJoined(Buffer.from(appendSendTimeToReport(message, Date.now())));
    } catch (error) {
      if (error instanceof CorosyncError && error.code === CsError.CS_ERR_TRY_AGAIN)
        return false;
      throw error;
    }
    this.#lastMessage = message;
    this.#lastSentAt = performance.now();
    return true;
  }
}
