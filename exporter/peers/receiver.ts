import type { CpgEvent } from '../../src/index.ts';
import { DatagramReassembler, MAX_DATAGRAM_BYTES } from '../formats/datagrams.ts';
import {
  computePredictionId,
  decodePeerGroupMessage,
  type ReportedPrediction,
  splitSendTime,
} from '../formats/peer-messages.ts';
import type {
  ExporterCpgGroupStats,
  NodeReportSharedWithPeers,
} from '../model/peers.ts';
import type {
  PeerClockReading,
  PeerHistoryUpdate,
  ReceivedPeerHistory,
  ReportedClocks,
} from '../model/shared-history.ts';
import type { HistoryDeliveries } from './history-deliveries.ts';

/** A report expires if its sender, which repeats it every five minutes, has hung this long. */
const REPORT_TTL_MS = 360_000;

type PeerReports = ReadonlyMap<number, NodeReportSharedWithPeers>;

/** When a message was sent and received. */
interface MessageTimes extends Pick<PeerClockReading, 'sentAt'> {
  readonly receivedAtMonotonicMs: number;
}

interface CachedReport {
  readonly report: NodeReportSharedWithPeers;
  readonly predictionId: string | undefined;
  /** The JSON from which the report was decoded, without the send time. */
  readonly content: string;
  readonly times: MessageTimes;
}

/** A prediction that a peer has sent apart from its report. It counts while the report names its ID. */
interface CachedPrediction {
  readonly id: string;
  readonly prediction: ReportedPrediction;
}

/**
 * Receives the messages in the exporters' CPG group. It caches each peer's report, so that
 * this exporter can show the whole cluster, and queues their history until the next read.
 */
export class PeerMessageReceiver {
  readonly #deliveries: HistoryDeliveries;
  readonly #reassembler = new DatagramReassembler();
  readonly #reports = new Map<number, CachedReport>();
  readonly #predictions = new Map<number, CachedPrediction>();
  readonly #historyMessages: [number, ReceivedPeerHistory][] = [];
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
    for (const [nodeId, { report, predictionId, times }] of this.#reports) {
      if (time - times.receivedAtMonotonicMs >= REPORT_TTL_MS) continue;
      const separate = this.#predictions.get(nodeId);
      const isCurrent = separate !== undefined && separate.id === predictionId;
      reports.set(nodeId, isCurrent ? { ...report, ...separate.prediction } : report);
    }
    return reports;
  }

  /** Returns the history that has arrived since the last call, and the clocks in `getReports(time)`. */
  takeHistoryUpdate(time: number): PeerHistoryUpdate {
    const clocks = new Map<number, ReportedClocks>();
    for (const [nodeId, { boot, clockSteps, clockLeads }] of this.getReports(time)) {
      const times = this.#reports.get(nodeId)?.times;
      clocks.set(nodeId, { bootId: boot, clockSteps, clockLeads, ...times });
    }
    return { clocks, messages: this.#historyMessages.splice(0) };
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
      if (event.message.byteLength > MAX_DATAGRAM_BYTES) return;
      const text = Buffer.from(event.message).toString();
      const json = this.#reassembler.add(event.nodeid, text);
      if (json !== undefined)
        this.#receive(event.nodeid, json, event.nodeid === localId);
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
    this.#predictions.delete(nodeId);
    this.#deliveries.handleLeave(nodeId);
  }

  #receive(nodeId: number, json: string, isLocal: boolean): void {
    const { content, sentAtMs: sentAt } = splitSendTime(json);
    const times = { sentAt, receivedAtMonotonicMs: performance.now() };
    const cached = this.#reports.get(nodeId);
    if (content === cached?.content) {
      this.#reports.set(nodeId, { ...cached, times });
      return;
    }
    const message = decodePeerGroupMessage(content);
    // This exporter's own message shows what the peers have received.
    if (message?.kind === 'history')
      this.#deliveries.record(
        message.history,
        this.#assembleReports(performance.now()),
      );
    if (isLocal) return;
    switch (message?.kind) {
      case 'report': {
        const { report, predictionId } = message;
        this.#reports.set(nodeId, { report, predictionId, content, times });
        break;
      }
      case 'prediction': {
        const id = computePredictionId(content);
        this.#predictions.set(nodeId, { id, prediction: message.prediction });
        break;
      }
      case 'history': {
        const { events, records } = message.history;
        if (events.length + records.length > 0)
          this.#historyMessages.push([nodeId, { ...message.history, ...times }]);
        break;
      }
    }
  }
}
