import type { CpgEvent } from '../../src/index.ts';
import { decodeCompressedReportMessage } from '../compat/compressed-report.ts';
import { DatagramReassembler, MAX_COMPRESSED_KIB } from '../formats/datagrams.ts';
import { getEventId } from '../formats/event-id.ts';
import {
  computeDetailsId,
  decodeHistoryMessage,
  decodePeerReport,
  decodePredictionMessage,
  findDetailsId,
  MAX_PEER_REPORT_BYTES,
  splitSendTimeFromReport,
} from '../formats/peer-messages.ts';
import type { ReceivedPeerHistory } from '../model/history-sync.ts';
import type {
  ExporterCpgGroupStats,
  NodeReportSharedWithPeers,
} from '../model/peers.ts';
import type { HistoryDeliveries } from './history-deliveries.ts';

/** A report expires if its sender, which repeats it every five minutes, has hung this long. */
const REPORT_TTL_MS = 360_000;
/** The same for an exporter before version 0.8.0, which repeats its report on every read. */
const UNPACED_REPORT_TTL_MS = 45_000;
/** How many of a peer's events its report lists. */
export const MAX_EVENTS_IN_REPORT = 40;

type PeerReports = ReadonlyMap<number, NodeReportSharedWithPeers>;

interface CachedReport {
  readonly report: NodeReportSharedWithPeers;
  /** The JSON from which the report was decoded, without the send time. */
  readonly content: string;
  /** When the report was received, on the monotonic clock. */
  readonly receivedAt: number;
}

/** What a peer has sent apart from its report. It counts while the report names its ID. */
interface ReportDetails {
  readonly id: string;
  readonly values: Partial<NodeReportSharedWithPeers>;
}

/** The events and membership records in one message, with the ID of the sending node. */
export interface HistoryMessage {
  readonly nodeId: number;
  readonly history: ReceivedPeerHistory;
}

/**
 * Receives the messages in the exporters' CPG group. It caches each peer's report, so that
 * this exporter can show the whole cluster, and queues their history until the next read.
 */
export class PeerMessageReceiver {
  readonly #deliveries: HistoryDeliveries;
  readonly #reassembler = new DatagramReassembler();
  readonly #reports = new Map<number, CachedReport>();
  readonly #details = new Map<number, ReportDetails>();
  /** The latest events in the history messages of each peer, oldest first. */
  readonly #events = new Map<number, ReceivedPeerHistory['news']>();
  #historyMessages: HistoryMessage[] = [];
  readonly #confchgByReason: Record<number, number> = {};
  #messageCount = 0;
  /** The last result of `getReports()`, until the next event in the group. */
  #current: { readonly time: number; readonly reports: PeerReports } | undefined;

  constructor(deliveries: HistoryDeliveries) {
    this.#deliveries = deliveries;
  }

  get stats(): ExporterCpgGroupStats {
    return { confchg: { ...this.#confchgByReason }, deliveries: this.#messageCount };
  }

  /** Returns the peers' reports that had not expired at a time on the monotonic clock. */
  getReports(time: number): PeerReports {
    if (this.#current?.time !== time)
      this.#current = { time, reports: this.#assembleReports(time) };
    return this.#current.reports;
  }

  #assembleReports(time: number): PeerReports {
    const reports = new Map<number, NodeReportSharedWithPeers>();
    for (const [nodeId, { report, content, receivedAt }] of this.#reports) {
      if (time - receivedAt >= (report.isPaced ? REPORT_TTL_MS : UNPACED_REPORT_TTL_MS))
        continue;
      const details = this.#details.get(nodeId);
      const isCurrent = details !== undefined && details.id === findDetailsId(content);
      const news = report.isPaced && { news: this.#events.get(nodeId) };
      reports.set(nodeId, Object.assign({}, report, isCurrent && details.values, news));
    }
    return reports;
  }

  /** Returns the history that has arrived since the last call, in order. */
  takeHistoryMessages(): readonly HistoryMessage[] {
    return this.#historyMessages.splice(0);
  }

  /** Forgets all reports. Call it after joining the group on a new connection. */
  reset(): void {
    this.#current = undefined;
    for (const nodeId of this.#reports.keys()) this.#forget(nodeId);
    this.#reassembler.reset();
  }

  /** Handles an event in the CPG group of the peer reports. */
  handle(event: CpgEvent, localId: number | undefined): void {
    this.#current = undefined;
    if (event.kind === 'deliver') {
      this.#messageCount += 1;
      if (event.message.byteLength > MAX_COMPRESSED_KIB * 1024) return;
      const text = Buffer.from(event.message).toString();
      const completeReport = decodeCompressedReportMessage(text);
      if (completeReport !== undefined)
        this.#receiveCompleteReport(event.nodeid, completeReport);
      else if (event.message.byteLength <= MAX_PEER_REPORT_BYTES)
        this.#receive(event.nodeid, text, event.nodeid === localId);
    } else if (event.kind === 'confchg') {
      for (const { reason } of [...event.joined, ...event.left])
        this.#confchgByReason[reason] = (this.#confchgByReason[reason] ?? 0) + 1;
      for (const { nodeid } of event.left) this.#forget(nodeid);
      // The new member has missed the first pieces, so the senders start again.
      if (event.joined.length > 0) this.#reassembler.reset();
    }
  }

  #forget(nodeId: number): void {
    this.#reports.delete(nodeId);
    this.#details.delete(nodeId);
    this.#events.delete(nodeId);
    this.#deliveries.handleLeave(nodeId);
  }

  #receive(nodeId: number, text: string, isLocal: boolean): void {
    const json = this.#reassembler.add(nodeId, text);
    if (json === undefined) return;
    const { content, sentAtMs } = splitSendTimeFromReport(json);
    const receivedAt = performance.now();
    const times =
      sentAtMs === undefined
        ? {}
        : { clock: sentAtMs, receivedAtMonotonicMs: receivedAt };
    const cached = this.#reports.get(nodeId);
    if (content === cached?.content) {
      const report = { ...cached.report, ...times };
      this.#reports.set(nodeId, { report, content, receivedAt });
      return;
    }
    const prediction = decodePredictionMessage(content);
    const historyOnly = decodeHistoryMessage(content);
    const report = prediction || historyOnly ? undefined : decodePeerReport(content);
    if (prediction && !isLocal)
      this.#details.set(nodeId, { id: computeDetailsId(content), values: prediction });
    if (report && !isLocal)
      this.#reports.set(nodeId, {
        report: { ...report, ...times },
        content,
        receivedAt,
      });
    const history = historyOnly ?? report;
    const isEmpty = !history?.news?.length && !history?.stays?.length;
    if (history === undefined || isEmpty) return;
    // Older exporters read history only as a part of a report.
    const recipients = [...this.#assembleReports(receivedAt)].filter(
      ([, { isPaced }]) => isPaced || report !== undefined,
    );
    this.#deliveries.record(history, new Map(recipients));
    if (!isLocal) this.#queueHistory(nodeId, { ...history, ...times });
  }

  #receiveCompleteReport(nodeId: number, json: string): void {
    const report = decodePeerReport(json);
    if (report === undefined) return;
    const { clock, ...values } = report;
    this.#details.set(nodeId, { id: computeDetailsId(json), values });
    this.#queueHistory(nodeId, values);
  }

  #queueHistory(nodeId: number, history: ReceivedPeerHistory): void {
    this.#historyMessages.push({ nodeId, history });
    if (history.news === undefined) return;
    const events = [...(this.#events.get(nodeId) ?? []), ...history.news];
    const unique = [
      ...new Map(events.map((each) => [getEventId(each), each])).values(),
    ];
    unique.sort((a, b) => a.time - b.time);
    this.#events.set(nodeId, unique.slice(-MAX_EVENTS_IN_REPORT));
  }
}
