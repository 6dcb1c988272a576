import type { CpgEvent } from '../../src/index.ts';
import type { CpgConnection } from '../corosync/client.ts';
import { encodePeerGroupMessage } from '../formats/peer-messages.ts';
import type { NodeReportSharedWithPeers, PeerMessageKind } from '../model/peers.ts';
import { NO_SHARED_HISTORY, type SharedHistory } from '../model/shared-history.ts';
import { memoizeLast } from '../util/memoize.ts';
import { TokenBucket } from '../util/token-bucket.ts';
import type { CalmDetector } from './calm-detector.ts';
import type { HistoryDeliveries, HistoryItem } from './history-deliveries.ts';
import {
  buildHistoryDatagrams,
  buildReportDatagrams,
  omitPrediction,
  type SeparatePrediction,
  separatePrediction,
  summarizeLinkQuality,
} from './outgoing-messages.ts';
import type { PeerTrafficCounter } from './traffic-counter.ts';

const BUDGET_CAPACITY = 8;
const CALM_MESSAGES_PER_MINUTE = 30;
const TROUBLED_MESSAGES_PER_MINUTE = 1;
/** The reserve is refilled only on a calm network. */
const RESERVE_MESSAGES_PER_MINUTE = 1;
/** An unchanged report is repeated, so that the peers notice an exporter that hangs. */
const REPEAT_INTERVAL_MS = 300_000;
/**
 * A message costs Corosync little if the token has not come to rest since the last one. So a
 * repetition follows a peer's message this much earlier, and all nodes repeat together.
 */
const EARLY_REPEAT_MS = 30_000;
/** Link measurements change most when packets are lost, so they cause few messages. */
const LINK_QUALITY_INTERVAL_MS = 60_000;
/** On a network that does not calm down, one datagram of bulk data is sent in this time. */
const TRICKLE_INTERVAL_MS = 180_000;
/** An overloaded Corosync discards a message that it has accepted. */
const DELIVERY_TIMEOUT_MS = 60_000;

/** A message whose datagrams have not all been delivered. */
interface OutgoingMessage {
  readonly kind: PeerMessageKind;
  readonly datagrams: string[];
  readonly isBulk: boolean;
  readonly onDelivered?: () => void;
}

/** The last report that all present members of the group have received. */
interface DeliveredReport {
  /** Its JSON, without the link quality. */
  readonly essentials: string;
  readonly linkQuality: string;
  /** When it was sent, on the monotonic clock. */
  readonly sentAt: number;
  /** A peer has sent a message shortly before the repetition was due. */
  readonly repeatsEarly?: true;
}

/** What a `PeerMessageSender` shares with the rest of the peer exchange. */
export interface PeerMessageSenderOptions {
  readonly calm: CalmDetector;
  readonly deliveries: HistoryDeliveries;
  readonly traffic: PeerTrafficCounter;
  /** Returns the reports of the other exporters, by node ID. */
  readonly getPeers: () => ReadonlyMap<number, NodeReportSharedWithPeers>;
}

/**
 * Decides what this exporter sends about its node, and when: the report when it changes, and
 * the bulk data (history, a large failover prediction) once, on a calm network. Only one
 * datagram is under way at a time, and it counts as sent when Corosync has delivered it here.
 * See docs/development/design/peer-exchange.md.
 */
export class PeerMessageSender {
  readonly #options: PeerMessageSenderOptions;
  readonly #budget: TokenBucket;
  /** Pays for the first report after a join when the budget is used up. */
  readonly #reserve: TokenBucket;
  readonly #separatePrediction = memoizeLast(separatePrediction);
  #report: NodeReportSharedWithPeers | undefined;
  #history: SharedHistory = NO_SHARED_HISTORY;
  #prediction: SeparatePrediction | undefined;
  #deliveredReport: DeliveredReport | undefined;
  #deliveredPredictionId: string | undefined;
  /** The messages that have been begun, by kind. */
  readonly #unfinished = new Map<PeerMessageKind, OutgoingMessage>();
  #inFlight: { readonly message: OutgoingMessage; readonly sentAt: number } | undefined;
  /** When the network was last calm or bulk data was last sent, on the monotonic clock. */
  #trickleSince = performance.now();

  constructor(options: PeerMessageSenderOptions) {
    this.#options = options;
    this.#budget = new TokenBucket(BUDGET_CAPACITY, () =>
      options.calm.isCalm ? CALM_MESSAGES_PER_MINUTE : TROUBLED_MESSAGES_PER_MINUTE,
    );
    this.#reserve = new TokenBucket(BUDGET_CAPACITY, () =>
      options.calm.isCalm ? RESERVE_MESSAGES_PER_MINUTE : 0,
    );
  }

  /** The node's failover prediction, if it is too large to be a part of the report. */
  get prediction(): SeparatePrediction | undefined {
    return this.#prediction;
  }

  /** Sets what the peers should know. `sendNext()` sends what they lack. */
  update(report: NodeReportSharedWithPeers, history: SharedHistory): void {
    const prediction = this.#separatePrediction(
      encodePeerGroupMessage({ kind: 'prediction', prediction: report }),
    );
    if (prediction !== this.#prediction) this.#unfinished.delete('prediction');
    if (history !== this.#history) this.#options.deliveries.retain(history);
    this.#report = report;
    this.#prediction = prediction;
    this.#history = history;
  }

  /** Starts afresh. Call it after joining the group on a new connection. */
  reset(): void {
    this.#inFlight = undefined;
    this.#handleJoin();
  }

  /** Handles an event in the group. Returns true if the next datagram may now be sent. */
  handle(event: CpgEvent, localId: number | undefined): boolean {
    if (event.kind === 'confchg') {
      // The peers forget this node's report when a second exporter on it leaves.
      const isForgotten = event.left.some(({ nodeid }) => nodeid === localId);
      if (isForgotten || event.joined.length > 0) this.#handleJoin();
    }
    if (event.kind !== 'deliver') return false;
    if (event.nodeid !== localId) return this.#advanceRepetition();
    const message = this.#inFlight?.message;
    if (!message) return false;
    if (Buffer.from(event.message).toString() !== message.datagrams[0]) return false;
    this.#inFlight = undefined;
    message.datagrams.shift();
    if (message.datagrams.length > 0) return true;
    // After a join, the message may be incomplete for the new member.
    if (this.#unfinished.get(message.kind) === message) {
      this.#unfinished.delete(message.kind);
      message.onDelivered?.();
    }
    return true;
  }

  /** Sends one datagram, if one is due and may be sent. */
  async sendNext(cpg: CpgConnection): Promise<void> {
    const now = performance.now();
    const { calm, traffic } = this.#options;
    const mayUseReserve =
      this.#reserve.available > 0 && this.#deliveredReport === undefined;
    const budget =
      this.#budget.available <= 0 && mayUseReserve ? this.#reserve : this.#budget;
    if (calm.isCalm) this.#trickleSince = now;
    if (this.#inFlight && now - this.#inFlight.sentAt < DELIVERY_TIMEOUT_MS) return;
    this.#inFlight = undefined;
    const message = this.#chooseMessage(budget.available > 0);
    const [datagram] = message?.datagrams ?? [];
    if (message === undefined || datagram === undefined) return;
    // The delivery can be dispatched before the call has returned.
    this.#inFlight = { message, sentAt: now };
    if (await traffic.tryMulticast(cpg, message.kind, datagram)) {
      budget.spend();
      if (message.isBulk) this.#trickleSince = now;
    } else {
      this.#inFlight = undefined;
      // Its content and its send time would be outdated at the next attempt.
      if (message.kind !== 'prediction') this.#unfinished.delete(message.kind);
    }
  }

  #handleJoin(): void {
    this.#deliveredReport = undefined;
    this.#deliveredPredictionId = undefined;
    this.#unfinished.clear();
  }

  /** Makes the repetition of the report due now, if it is nearly due. Returns whether it was. */
  #advanceRepetition(): boolean {
    const delivered = this.#deliveredReport;
    if (delivered === undefined || delivered.repeatsEarly) return false;
    const ageMs = performance.now() - delivered.sentAt;
    if (ageMs < REPEAT_INTERVAL_MS - EARLY_REPEAT_MS) return false;
    this.#deliveredReport = { ...delivered, repeatsEarly: true };
    return true;
  }

  /** Returns the most urgent message that may be sent now, and counts those that must wait. */
  #chooseMessage(hasBudget: boolean): OutgoingMessage | undefined {
    const report = this.#report;
    if (report === undefined) return undefined;
    const { calm, deliveries, traffic, getPeers } = this.#options;
    const peers = getPeers();
    const items = deliveries.listUndelivered(this.#history, peers);
    const due: PeerMessageKind[] = [];
    if (this.#isReportDue(report)) due.push('report');
    if (items.length > 0) due.push('history');
    if (this.#isPredictionDue(peers)) due.push('prediction');
    // The trickle goes before the report, which can use up the budget of a troubled network.
    // But without the first report, the peers know none of this node's problems.
    const isTrickleDue =
      this.#deliveredReport !== undefined &&
      performance.now() - this.#trickleSince >= TRICKLE_INTERVAL_MS;
    const bulk = due.filter((kind) => kind !== 'report');
    const allowed = calm.isCalm
      ? due
      : [...(isTrickleDue ? bulk : []), ...due.filter((kind) => kind === 'report')];
    const [kind] = hasBudget ? allowed : [];
    if (kind === undefined) {
      for (const each of due) traffic.countDeferral(each);
      return undefined;
    }
    return this.#unfinished.get(kind) ?? this.#begin(this.#build(kind, report, items));
  }

  #begin(message: OutgoingMessage): OutgoingMessage {
    // A receiver collects the pieces of only one message from each sender.
    if (message.datagrams.length > 1) this.#unfinished.clear();
    this.#unfinished.set(message.kind, message);
    return message;
  }

  #isReportDue(report: NodeReportSharedWithPeers): boolean {
    const delivered = this.#deliveredReport;
    if (delivered === undefined || this.#unfinished.has('report')) return true;
    const { essentials, linkQuality, sentAt } = this.#describe(report);
    const ageMs = sentAt - delivered.sentAt;
    return (
      delivered.repeatsEarly ||
      essentials !== delivered.essentials ||
      (linkQuality !== delivered.linkQuality && ageMs >= LINK_QUALITY_INTERVAL_MS) ||
      ageMs >= REPEAT_INTERVAL_MS
    );
  }

  #isPredictionDue(peers: ReadonlyMap<number, NodeReportSharedWithPeers>): boolean {
    const prediction = this.#prediction;
    return (
      prediction !== undefined &&
      prediction.datagrams.length > 0 &&
      prediction.id !== this.#deliveredPredictionId &&
      peers.size > 0
    );
  }

  #describe(report: NodeReportSharedWithPeers): DeliveredReport {
    const small = { ...this.#omitLargePrediction(report), linkQuality: undefined };
    return {
      essentials: encodePeerGroupMessage({
        kind: 'report',
        report: small,
        predictionId: this.#prediction?.id,
      }),
      linkQuality: summarizeLinkQuality(report.linkQuality),
      sentAt: performance.now(),
    };
  }

  #omitLargePrediction(report: NodeReportSharedWithPeers): NodeReportSharedWithPeers {
    return this.#prediction ? omitPrediction(report) : report;
  }

  #build(
    kind: PeerMessageKind,
    report: NodeReportSharedWithPeers,
    items: readonly HistoryItem[],
  ): OutgoingMessage {
    const { id, datagrams = [] } = this.#prediction ?? {};
    if (kind === 'history')
      return {
        kind,
        isBulk: true,
        datagrams: [...buildHistoryDatagrams(items, report)],
      };
    if (kind === 'prediction')
      return {
        kind,
        isBulk: true,
        datagrams: [...datagrams],
        onDelivered: () => {
          this.#deliveredPredictionId = id;
        },
      };
    const description = this.#describe(report);
    return {
      kind,
      isBulk: false,
      datagrams: [...buildReportDatagrams(this.#omitLargePrediction(report), id)],
      onDelivered: () => {
        this.#deliveredReport = description;
      },
    };
  }
}
