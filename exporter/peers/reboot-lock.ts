import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CpgEvent } from '../../src/index.ts';
import type { Node } from '../model/node.ts';
import type { PeerReport } from '../model/peers.ts';
import {
  decodeLockMessage,
  encodeLockMessage,
  type LockMessage,
  supportsRebootLock,
} from './legacy-protocol.ts';

/** A node that has not rebooted within this time loses the lock. */
const LOCK_TTL_MS = 600_000;
/** Each peer refreshes Pacemaker's status and reads its whole state before it replies. */
const REPLY_TIMEOUT_MS = 7_000;
const REPLY_POLL_INTERVAL_MS = 20;
const SEND_RETRY_DELAY_MS = 100;
const SEND_TIMEOUT_MS = 3_000;

/** What the reboot lock needs from the rest of the exporter. */
export interface RebootLockOptions {
  /**
   * Multicasts a message to the lock's CPG group. Resolves to false while Corosync accepts
   * no messages, as during a membership change.
   */
  send(text: string): Promise<boolean>;
  /** Passes the messages that have arrived to `RebootLock.handle()`. */
  receive(): void;
  resolveNode(id: number): Node;
  /** Returns the current report of the exporter on a node. */
  getPeerReport(nodeId: number): PeerReport | undefined;
  /** Resolves to the local node's reason to refuse a node's reboot, if it has one. */
  findRebootBlocker(nodeId: number): Promise<string | undefined>;
}

/** A request's hold on the lock. */
interface Claim {
  readonly requestId: string;
  readonly nodeId: number;
  /** On the monotonic clock. */
  readonly claimedAt: number;
  /** The node's boot ID at that time. */
  readonly bootId: string | undefined;
}

/** The replies to one request: for each node ID, its refusal, or undefined for approval. */
type Replies = Map<number, string | undefined>;

/**
 * A cluster-wide lock that lets one node reboot at a time. Corosync delivers the requests in
 * the same order everywhere, so all exporters agree on the holder. The lock is granted if
 * every exporter approves, and is held as long as one of them keeps running. See
 * docs/design/reboot-lock.md.
 */
export class RebootLock {
  readonly #options: RebootLockOptions;
  /** All for the same node, the newest last. A denied request releases only its own claim. */
  #claims: readonly Claim[] = [];
  /** The replies to this exporter's open requests, by request ID. */
  readonly #openRequests = new Map<string, Replies>();

  constructor(options: RebootLockOptions) {
    this.#options = options;
  }

  /** The node that holds the lock, if any. */
  get holder(): Node | undefined {
    const claim = this.#listValidClaims().at(-1);
    return claim && this.#options.resolveNode(claim.nodeId);
  }

  /**
   * Requests the lock for a node from the exporters on all members. Resolves to the reason
   * if the request is denied, and to undefined if the lock is granted.
   */
  async acquire(
    nodeId: number,
    members: readonly number[],
  ): Promise<string | undefined> {
    const requestId = randomUUID();
    const replies: Replies = new Map();
    this.#openRequests.set(requestId, replies);
    const until = performance.now() + REPLY_TIMEOUT_MS;
    await this.#send({ kind: 'request', requestId, nodeId });
    while (
      this.#findMissingReply(members, replies) !== undefined &&
      findRefusal(replies) === undefined &&
      performance.now() < until
    ) {
      await sleep(REPLY_POLL_INTERVAL_MS);
      this.#options.receive();
    }
    this.#openRequests.delete(requestId);
    const denial = findRefusal(replies) ?? this.#verifyGrant(nodeId, members, replies);
    if (denial !== undefined) await this.#send({ kind: 'release', requestId });
    return denial;
  }

  /** Handles an event in the lock's CPG group. */
  handle(event: CpgEvent): void {
    if (event.kind !== 'deliver') return;
    const message = decodeLockMessage(Buffer.from(event.message).toString());
    if (message === undefined) return;
    const { requestId } = message;
    switch (message.kind) {
      case 'request':
        void this.#reply(requestId, message.nodeId);
        break;
      case 'reply':
        this.#openRequests.get(requestId)?.set(event.nodeid, message.refusal);
        break;
      case 'release':
        this.#claims = this.#claims.filter((claim) => claim.requestId !== requestId);
        break;
    }
  }

  /** A claim ends when its node reports a new boot ID, or when its TTL has elapsed. */
  #listValidClaims(): readonly Claim[] {
    return this.#claims.filter(({ nodeId, claimedAt, bootId }) => {
      const currentBootId = this.#options.getPeerReport(nodeId)?.boot;
      const hasRebooted =
        bootId !== undefined && currentBootId !== undefined && currentBootId !== bootId;
      return !hasRebooted && performance.now() - claimedAt < LOCK_TTL_MS;
    });
  }

  /** Returns a member that has yet to reply. Exporters before 0.6.0 are not waited for. */
  #findMissingReply(members: readonly number[], replies: Replies): number | undefined {
    return members.find((id) => {
      const report = this.#options.getPeerReport(id);
      return !replies.has(id) && (report === undefined || supportsRebootLock(report));
    });
  }

  /** Returns why a request that no exporter has refused is denied anyway, if it is. */
  #verifyGrant(
    nodeId: number,
    members: readonly number[],
    replies: Replies,
  ): string | undefined {
    const missingId = this.#findMissingReply(members, replies);
    if (missingId !== undefined) {
      const { name } = this.#options.resolveNode(missingId);
      return `Cannot acquire the reboot lock: corosync-exporter is not responding on ${name}, so the effect on that node is unknown. Run on ${name}: systemctl restart corosync-exporter`;
    }
    if (this.holder?.id === nodeId) return undefined;
    const { name } = this.#options.resolveNode(nodeId);
    return `Cannot acquire the reboot lock: ${name} rebooted during the request.`;
  }

  async #reply(requestId: string, nodeId: number): Promise<void> {
    const { holder } = this;
    let refusal: string | undefined;
    if (holder !== undefined && holder.id !== nodeId) {
      refusal = `${holder.name} holds the reboot lock and is about to reboot.`;
    } else {
      // The holder may request the lock again. The claim comes before the first await,
      // because it must follow the order in which the requests were delivered.
      this.#addClaim(requestId, nodeId);
      refusal = await this.#options
        .findRebootBlocker(nodeId)
        .catch(
          (error) => `An exporter failed to check for reboot blockers (${error}).`,
        );
    }
    await this.#send({ kind: 'reply', requestId, refusal });
  }

  #addClaim(requestId: string, nodeId: number): void {
    const bootId = this.#options.getPeerReport(nodeId)?.boot;
    const claim = { requestId, nodeId, claimedAt: performance.now(), bootId };
    this.#claims = [...this.#listValidClaims(), claim];
  }

  async #send(message: LockMessage): Promise<void> {
    const until = performance.now() + SEND_TIMEOUT_MS;
    const text = encodeLockMessage(message);
    while (!(await this.#options.send(text)) && performance.now() < until)
      await sleep(SEND_RETRY_DELAY_MS);
  }
}

const findRefusal = (replies: Replies): string | undefined =>
  [...replies.values()].find((refusal) => refusal !== undefined);
