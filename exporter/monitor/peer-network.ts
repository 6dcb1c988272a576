import type { ExceededInputLimit } from '../model/limit.ts';
import type { Node } from '../model/node.ts';
import type {
  DuplicateNodeIdState,
  NodeReportSharedWithPeers,
  PeerExportersState,
} from '../model/peers.ts';
import {
  MAX_COMPRESSED_REPORT_KIB,
  MAX_UNCOMPRESSED_REPORT_KIB,
} from '../peers/compressed-report.ts';
import { DuplicateNodeDetector, readUptimeSeconds } from '../peers/duplicate-node.ts';
import { PeerReportExchange } from '../peers/exchange.ts';
import { MAX_PEER_REPORT_BYTES } from '../peers/legacy-protocol.ts';
import { RebootLock, type RebootLockOptions } from '../peers/reboot-lock.ts';
import { formatList } from '../util/text.ts';
import type { CorosyncSession } from './session.ts';

/** What a `PeerExporterMessaging` needs from the rest of the exporter. */
export interface PeerExporterMessagingOptions {
  readonly session: CorosyncSession;
  readonly resolveNode: (id: number) => Node;
  readonly findRebootBlocker: RebootLockOptions['findRebootBlocker'];
  readonly lockStore: RebootLockOptions['store'];
}

/**
 * This exporter's link to the exporters on the other nodes. It connects the peer reports,
 * the reboot lock and the duplicate node detection to the session's CPG groups.
 */
export class PeerExporterMessaging {
  readonly rebootLock: RebootLock;
  readonly #session: CorosyncSession;
  readonly #resolveNode: (id: number) => Node;
  readonly #exchange = new PeerReportExchange();
  readonly #duplicates = new DuplicateNodeDetector();
  #uptimeAtJoinSeconds = 0;
  /** The members in the last quorum event. */
  #members: readonly number[] | undefined;
  /** When the membership was last known, on the monotonic clock. */
  #membershipConfirmedAt = performance.now();

  constructor({
    session,
    resolveNode,
    findRebootBlocker,
    lockStore,
  }: PeerExporterMessagingOptions) {
    this.#session = session;
    this.#resolveNode = resolveNode;
    this.rebootLock = new RebootLock({
      store: lockStore,
      send: (text) => this.#sendLockMessage(text),
      // A claim records the node's membership and boot ID, so those must be current too.
      receive: () => session.drain(),
      isOffline: (id) => this.#members?.includes(id) === false,
      getPeerReport: (id) => this.reports[id],
      resolveNode,
      findRebootBlocker,
    });
    session.subscribe({
      onCpgConnected: () => {
        this.#uptimeAtJoinSeconds = readUptimeSeconds();
        if (session.joinsGroups) this.#exchange.reset();
      },
      onPeerGroupEvent: (event) => this.#exchange.handle(event),
      onLockGroupEvent: (event) => this.rebootLock.handle(event),
      onQuorumEvent: ({ members }) => {
        this.#members = members;
        // A node that finds itself alone might have been paused, and its clock with it.
        if (members.length === 1) this.#duplicates.forgetSightings();
      },
    });
  }

  /**
   * The current report of each exporter, including this one, by node ID. Reports do not
   * expire during a membership change, because no exporter can send one then.
   */
  get reports(): Readonly<Record<number, NodeReportSharedWithPeers>> {
    return this.#exchange.getReports(this.#membershipConfirmedAt);
  }

  /**
   * Returns what is known from the other exporters: their reports, the reboot lock holder and
   * duplicate node IDs. It has no reports while Corosync is down.
   */
  getState(isCorosyncUp: boolean): PeerExportersState & DuplicateNodeIdState {
    return {
      peerGroupStats: this.#session.joinsGroups ? this.#exchange.stats : undefined,
      peerReports: isCorosyncUp ? this.reports : {},
      duplicateNodeIds: this.#duplicates.duplicateIds,
      rebootLockHolder: this.rebootLock.holder,
      rebootLockExpiresAt: this.rebootLock.expiresAt,
    };
  }

  /** Returns the limit, if any, that keeps a peer from getting all of this node's report. */
  listExceededLimits(): readonly ExceededInputLimit[] {
    const recipients = this.#exchange.completeReportRecipients;
    if (recipients === 'all') return [];
    const input = 'peer report';
    const loss = "may not know this node's events and failover prediction";
    if (recipients === 'none') {
      const cause = `it has more than ${MAX_UNCOMPRESSED_REPORT_KIB} KiB, or ${MAX_COMPRESSED_REPORT_KIB} KiB when compressed, so the other exporters ${loss}`;
      return [
        { input, cause, command: 'corosync-exporter check --now   # on this node' },
      ];
    }
    // Dry runs and compressed reports both came with version 0.7.0.
    const outdated = Object.entries(this.reports)
      .filter(([, { answersDryRun }]) => !answersDryRun)
      .map(([id]) => this.#resolveNode(Number(id)).name);
    if (outdated.length === 0) return [];
    const cause = `it has more than ${MAX_PEER_REPORT_BYTES / 1024} KiB, so the older exporter on ${formatList(outdated)} ${loss}`;
    const command =
      'corosync-exporter --version   # on each node, then upgrade the older ones';
    return [{ input, cause, command, isInformational: true }];
  }

  /**
   * Expires old reports and looks for duplicate nodes. Call it after each read that found
   * a stable membership, with the time that Corosync needs to notice a failed node.
   */
  confirmMembership(failureDetectionSeconds: number): void {
    this.#membershipConfirmedAt = performance.now();
    this.#duplicates.update(this.reports, failureDetectionSeconds);
  }

  /** Stores the local node's report, and sends it to the peers if it has changed. */
  publish(localId: number | undefined, localReport: NodeReportSharedWithPeers): void {
    const report: NodeReportSharedWithPeers = {
      ...localReport,
      uptimeAtJoinSeconds: this.#uptimeAtJoinSeconds,
      answersDryRun: true,
    };
    if (localId !== undefined) this.#exchange.storeLocalReport(localId, report);
    if (this.#session.joinsGroups)
      void this.#session.cpg.use((cpg) => this.#exchange.sendIfChanged(cpg, report));
  }

  /** Sends the last report again, and resolves when Corosync has accepted it. */
  async resendReport(): Promise<void> {
    const { cpg } = this.#session;
    await cpg.use((each) => this.#exchange.resend(each, () => cpg.connected));
  }

  /**
   * Sends the state of the reboot lock to the other exporters before this exporter exits. A
   * peer that has only just joined the CPG group may not have received that state yet.
   */
  async prepareExit(): Promise<void> {
    if (!this.#session.lockGroup.connected) return;
    this.#session.drain();
    await this.rebootLock.handOver();
  }

  async #sendLockMessage(text: string): Promise<boolean> {
    const isSent = await this.#session.lockGroup.use(async (cpg) => {
      await cpg.mcastJoined(Buffer.from(text));
      return true;
    });
    return isSent ?? false;
  }
}
