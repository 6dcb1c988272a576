import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CpgEvent } from '../../../src/index.ts';
import {
  type ActiveAndReleasedLockClaims,
  decodeLockGroupMessage,
  encodeLockGroupMessage,
  type LockGroupMessage,
} from '../../formats/lock-messages.ts';
import type { Node } from '../../model/node.ts';
import type { NodeReportSharedWithPeers, RebootLockState } from '../../model/peers.ts';
import {
  type LockReleaseResult,
  type RebootRefusal,
  type RebootVerdict,
  SAFE,
} from '../../model/reboot.ts';
import { sh } from '../../util/shell.ts';
import { combineVerdicts, findRefusal, isFinalRefusal } from '../verdicts.ts';
import { RebootLockClaims } from './claims.ts';
import type { RebootLockStore } from './store.ts';

/**
 * How long a request for the reboot lock waits for the replies of all exporters. Each one
 * refreshes Pacemaker's status and reads its whole state before it replies.
 */
const REPLY_TIMEOUT_MS = 7_000;
const REPLY_POLL_INTERVAL_MS = 20;
/** How long a reply waits for the request to be saved. A hanging disk must not block it. */
const SAVE_TIMEOUT_MS = 3_000;
const SEND_RETRY_DELAY_MS = 100;
const SEND_TIMEOUT_MS = 3_000;
const HANDOVER_RETRY_DELAY_MS = 10_000;
const CLAIMS_PER_HANDOVER = 5;
const RELEASED_IDS_PER_HANDOVER = 19;

const NOT_SENT: RebootRefusal = {
  kind: 'harmful',
  code: 'LockRequestNotSent',
  permanent: false,
  reason:
    'Cannot ask the other exporters: Corosync accepts no messages now, or there were too many reboot requests.',
  nextStep: 'Try again in a minute.',
};

/** One exporter's reply to a request. */
type LockReply = Extract<LockGroupMessage, { kind: 'reply' }>;

/** A message that asks every exporter about a node's reboot. */
type LockRequest = Extract<LockGroupMessage, { kind: 'request' | 'dryRun' }>;

/** What the exporter that asks adds to a request. None of it is sent to the peers. */
export interface LockRequestOptions {
  /** Replaces the lock's `judge` for this request, whose evidence only this exporter has. */
  readonly judge?: () => Promise<RebootVerdict>;
  /** Whether an `unknown` verdict counts as an approval. */
  readonly acceptsUnknown?: boolean | undefined;
  /** Receives the verdict of each exporter that has replied. */
  readonly onVerdict?: (verdict: RebootVerdict) => void;
}

/** A request of this exporter that is waiting for replies. */
interface OpenRequest {
  /** The node to reboot. */
  readonly nodeId: number;
  readonly judge: LockRequestOptions['judge'];
  /** The verdicts that precede the replies, by node ID. */
  readonly details: Map<number, RebootVerdict>;
  /** The verdicts of the exporters that have replied, by node ID. */
  readonly replies: Map<number, RebootVerdict>;
}

/** What the reboot lock needs from the rest of the exporter. */
export interface RebootLockOptions {
  /** Keeps the lock across restarts. Without it, only the other exporters can restore it. */
  readonly store?: RebootLockStore | undefined;
  /**
   * Multicasts a message to the lock's CPG group. Resolves to false while Corosync accepts
   * no messages, as during a membership change, or while the budget is used up.
   */
  send(text: string): Promise<boolean>;
  /** Passes the messages that have arrived to `RebootLock.handle()`. */
  receive(): void;
  resolveNode(id: number): Node;
  /** Whether a node is known not to be a member of the cluster. */
  isOffline(nodeId: number): boolean;
  /** Returns the current report of the exporter on a node. */
  getPeerReport(nodeId: number): NodeReportSharedWithPeers | undefined;
  /** Resolves to the local exporter's verdict on the reboot of a node. */
  judge(nodeId: number): Promise<RebootVerdict>;
}

/**
 * A cluster-wide lock that lets one node reboot at a time. Corosync delivers the requests in
 * the same order everywhere, so all exporters agree on the holder. The lock is granted if
 * every exporter approves. Its state is saved, and sent to each exporter that joins the CPG
 * group. See docs/development/design/reboot-lock.md.
 */
export class RebootLock {
  readonly #options: RebootLockOptions;
  readonly #claims: RebootLockClaims;
  /** This exporter's lock requests and dry runs that are waiting for replies, by request ID. */
  readonly #openRequests = new Map<string, OpenRequest>();
  /** This exporter's lock requests that it has neither granted nor withdrawn yet. */
  readonly #undecidedIds = new Set<string>();
  /** Resolves when the last change has been saved. */
  #saved: Promise<void> | undefined;
  #joinCount = 0;

  constructor(options: RebootLockOptions) {
    this.#options = options;
    this.#claims = new RebootLockClaims(
      (nodeId) => options.getPeerReport(nodeId)?.boot,
      () => {
        this.#saved = options.store?.save(() => this.#getState());
      },
    );
    const restored = options.store?.load();
    if (restored !== undefined) this.#merge(restored);
  }

  /** The node that holds the lock, if any. A request that can still be denied does not count. */
  get holder(): Node | undefined {
    const claim = this.#claims.listGranted().at(-1);
    return claim && this.#options.resolveNode(claim.nodeId);
  }

  /** When the lock expires, in milliseconds since the Unix epoch. Undefined if it is free. */
  get expiresAt(): number | undefined {
    return this.#claims.listGranted().at(-1)?.expiresAt;
  }

  /** The latest claim, even if its grant has not arrived yet: the node can leave first. */
  get latestClaim(): RebootLockState {
    const claim = this.#claims.list().at(-1);
    return {
      rebootLockHolder: claim && this.#options.resolveNode(claim.nodeId),
      rebootLockExpiresAt: claim?.expiresAt,
    };
  }

  /**
   * Requests the lock for a node from the exporters on all members. Resolves to the reason
   * if the request is denied, and to undefined if the lock is granted.
   */
  async acquire(
    nodeId: number,
    members: readonly number[],
    options: LockRequestOptions = {},
  ): Promise<RebootRefusal | undefined> {
    const requestId = randomUUID();
    this.#undecidedIds.add(requestId);
    const denial =
      (await this.#askAll({ kind: 'request', requestId, nodeId }, members, options)) ??
      this.#verifyClaim(requestId, nodeId);
    if (denial === undefined) await this.#announceGrant(requestId);
    else await this.#send({ kind: 'release', requestId });
    this.#undecidedIds.delete(requestId);
    return denial;
  }

  /** The peers take a claim for granted when its requester hands it over. */
  async #announceGrant(requestId: string): Promise<void> {
    this.#claims.confirm(requestId);
    const claims = this.#claims.share().filter((each) => each.requestId === requestId);
    await this.#send({ kind: 'handover', claims, releasedIds: [] });
  }

  /**
   * Asks the exporters on all members whether a node may reboot, without taking the lock.
   * Resolves to the reason for a refusal, or to undefined.
   */
  dryRun(
    nodeId: number,
    members: readonly number[],
    options: LockRequestOptions = {},
  ): Promise<RebootRefusal | undefined> {
    const request = { kind: 'dryRun', requestId: randomUUID(), nodeId } as const;
    return this.#askAll(request, members, options);
  }

  /**
   * Releases the lock on all nodes. With `nodeId`, it does so only if that node holds it.
   * Without `force`, it refuses while the holder might be rebooting.
   */
  async release(
    nodeId: number | undefined,
    force: boolean,
  ): Promise<LockReleaseResult> {
    const { resolveNode, isOffline, getPeerReport } = this.#options;
    const claims = this.#claims
      .list()
      .filter((claim) => claim.nodeId === (nodeId ?? claim.nodeId));
    // A claim expires later on an exporter that was frozen, or has restored it after a boot.
    void this.#announceEnds(this.#claims.listEnded('lapsed'));
    const [first] = claims;
    if (first === undefined) {
      const subject =
        nodeId === undefined
          ? 'No node holds'
          : `${resolveNode(nodeId).name} does not hold`;
      return { yes: true, reason: `${subject} the reboot lock.` };
    }
    // At shutdown, the exporter stops before Corosync does.
    const away = claims.find(
      (claim) => isOffline(claim.nodeId) || getPeerReport(claim.nodeId) === undefined,
    );
    const { name } = resolveNode((away ?? first).nodeId);
    if (away !== undefined && !force)
      return {
        yes: false,
        reason: `The reboot lock was not released: ${name} holds it, and that node or its exporter is offline, so it may be rebooting. If you are sure that it is not, add --force.`,
      };
    for (const { requestId } of claims)
      if (!(await this.#send({ kind: 'release', requestId }))) break;
    // Another node can take the lock meanwhile.
    const isReleased = await this.#waitUntil(
      () => claims.every(({ requestId }) => this.#claims.hasEnded(requestId)),
      SEND_TIMEOUT_MS,
    );
    return isReleased
      ? {
          yes: true,
          reason: `${name} no longer holds the reboot lock. Run may-reboot again before you reboot it.`,
        }
      : {
          yes: false,
          reason: `${name} still holds the reboot lock. Try again: ${sh`corosync-exporter may-reboot --release ${name}`}`,
        };
  }

  /**
   * Sends the active claims on the lock and the IDs of released requests to the other
   * exporters, so that a newly joined one learns them. Sends nothing if there are none.
   * Resolves to false if Corosync did not accept all of it.
   */
  async handOver(): Promise<boolean> {
    const { claims: all, releasedIds } = this.#getState();
    const claims = all.filter(({ requestId }) => !this.#undecidedIds.has(requestId));
    // Each message is complete and fits into a datagram, because an exporter that joins
    // between two pieces could not use them.
    for (let i = 0; i < claims.length; i += CLAIMS_PER_HANDOVER) {
      const some = claims.slice(i, i + CLAIMS_PER_HANDOVER);
      if (!(await this.#send({ kind: 'handover', claims: some, releasedIds: [] })))
        return false;
    }
    return this.#announceEnds(releasedIds);
  }

  /** Handles an event in the lock's CPG group. */
  handle(event: CpgEvent): void {
    if (event.kind === 'confchg' && event.joined.length > 0)
      void this.#handOverAfterJoin();
    if (event.kind !== 'deliver') return;
    const message = decodeLockGroupMessage(Buffer.from(event.message).toString());
    switch (message?.kind) {
      case 'request':
      case 'dryRun':
        void this.#reply(message, event.nodeid);
        break;
      case 'verdict':
        this.#openRequests
          .get(message.requestId)
          ?.details.set(event.nodeid, message.verdict);
        break;
      case 'reply':
        this.#recordReply(event.nodeid, message);
        break;
      case 'release':
        this.#claims.release(message.requestId);
        break;
      case 'handover':
        this.#merge(message);
        for (const { requestId } of message.claims)
          this.#claims.confirm(requestId, event.nodeid);
        // The sender has restored these from its file, and could not know that they have ended.
        void this.#announceEnds(
          message.claims
            .map(({ requestId }) => requestId)
            .filter((id) => this.#claims.hasEnded(id)),
        );
        break;
    }
  }

  /** An exporter that misses the handover could neither show the lock nor release it. */
  async #handOverAfterJoin(): Promise<void> {
    this.#joinCount += 1;
    const joinCount = this.#joinCount;
    // A later join starts its own attempts.
    while (joinCount === this.#joinCount && !(await this.handOver()))
      await sleep(HANDOVER_RETRY_DELAY_MS, undefined, { ref: false });
  }

  async #announceEnds(requestIds: readonly string[]): Promise<boolean> {
    for (let i = 0; i < requestIds.length; i += RELEASED_IDS_PER_HANDOVER) {
      const some = requestIds.slice(i, i + RELEASED_IDS_PER_HANDOVER);
      if (!(await this.#send({ kind: 'handover', claims: [], releasedIds: some })))
        return false;
    }
    return true;
  }

  #getState(): ActiveAndReleasedLockClaims {
    return {
      claims: this.#claims.share(),
      releasedIds: this.#claims.listEnded('released'),
    };
  }

  #merge({ claims, releasedIds }: ActiveAndReleasedLockClaims): void {
    for (const requestId of releasedIds) this.#claims.release(requestId);
    for (const claim of claims) this.#claims.adopt(claim);
  }

  /**
   * Sends a lock request or dry run to all exporters, and waits for their replies. Resolves
   * to the most important refusal, or to undefined if all approve. A missing reply counts as a
   * refusal.
   */
  async #askAll(
    request: LockRequest,
    members: readonly number[],
    { judge, acceptsUnknown, onVerdict }: LockRequestOptions,
  ): Promise<RebootRefusal | undefined> {
    const replies = new Map<number, RebootVerdict>();
    const findMissing = () => members.find((id) => !replies.has(id));
    const isRefused = () => replies.values().some(isFinalRefusal);
    const { requestId, nodeId } = request;
    this.#openRequests.set(requestId, { nodeId, judge, details: new Map(), replies });
    const until = performance.now() + REPLY_TIMEOUT_MS;
    if (!(await this.#send(request))) {
      this.#openRequests.delete(request.requestId);
      return NOT_SENT;
    }
    await this.#waitUntil(
      () => findMissing() === undefined || isRefused(),
      until - performance.now(),
    );
    this.#openRequests.delete(request.requestId);
    const verdicts = [...replies.values(), this.#judgeWitnesses(nodeId, members)];
    for (const verdict of verdicts) onVerdict?.(verdict);
    const missingId = findMissing();
    if (isRefused() || missingId === undefined)
      return findRefusal(combineVerdicts(verdicts), acceptsUnknown);
    const { name } = this.#options.resolveNode(missingId);
    return {
      kind: 'harmful',
      code: 'ExporterSilent',
      permanent: false,
      reason: `Cannot acquire the reboot lock: corosync-exporter is not responding on ${name}, or runs there with metrics-only or cpg.join=false, so the effect on that node is unknown.`,
      nextStep: `Run on ${name}: corosync-exporter doctor`,
    };
  }

  /**
   * The lock is exclusive because any two requests have an exporter in common. That does not
   * hold if each of two separated nodes asks about the other.
   */
  #judgeWitnesses(nodeId: number, members: readonly number[]): RebootVerdict {
    if (members.length > 1 || members.includes(nodeId)) return SAFE;
    const { name } = this.#options.resolveNode(nodeId);
    return {
      kind: 'unknown',
      code: 'LockWithoutWitness',
      permanent: false,
      reason: `${name} is offline, and no third node shares the reboot lock. If only the network has failed, ${name} can approve the reboot of this node at the same time.`,
      unproven: [`whether ${name} has approved the reboot of this node`],
      nextStep: `Wait until ${name} is back. If you are sure that it is down, add --accept-unknown.`,
    };
  }

  /**
   * Checks that a request that every exporter has approved still holds the lock, and that no
   * other node holds it too. Returns a refusal otherwise.
   */
  #verifyClaim(requestId: string, nodeId: number): RebootRefusal | undefined {
    if (this.#claims.list().some((claim) => claim.requestId === requestId))
      return this.#refuseForOtherHolder(nodeId);
    const { name } = this.#options.resolveNode(nodeId);
    return {
      kind: 'harmful',
      code: 'ClaimEnded',
      permanent: false,
      reason: `Cannot acquire the reboot lock: ${name} rebooted during the request, or the lock was released.`,
      nextStep: 'Ask again.',
    };
  }

  /**
   * Returns a refusal if the lock is claimed for a node other than `nodeId`. After exporters
   * have exchanged their lock state, it can be claimed for several nodes, and each of them
   * then blocks the others.
   */
  #refuseForOtherHolder(nodeId: number): RebootRefusal | undefined {
    const other = this.#claims.list().find((claim) => claim.nodeId !== nodeId);
    if (other === undefined) return undefined;
    const { name } = this.#options.resolveNode(other.nodeId);
    return {
      kind: 'harmful',
      code: 'LockHeld',
      permanent: false,
      reason: `${name} holds the reboot lock and is about to reboot.`,
      nextStep: `Wait until ${name} has rebooted, or cancel its reboot with may-reboot --release.`,
    };
  }

  #recordReply(
    senderId: number,
    { requestId, refusal, permanent = false }: LockReply,
  ): void {
    const request = this.#openRequests.get(requestId);
    if (request === undefined) return;
    const { resolveNode } = this.#options;
    const details = request.details.get(senderId);
    if (refusal === undefined) {
      // An approval without the list of interrupted services would hide them.
      if (details || senderId !== request.nodeId)
        request.replies.set(senderId, details ?? SAFE);
    } else if (details && details.kind !== 'safe')
      request.replies.set(senderId, details);
    else
      request.replies.set(senderId, {
        kind: 'harmful',
        code: 'ExporterRefused',
        reason: refusal,
        permanent,
        nextStep: `Run on ${resolveNode(senderId).name}: corosync-exporter check --now`,
      });
  }

  async #reply(request: LockRequest, requesterId: number): Promise<void> {
    const { requestId, nodeId } = request;
    const own = this.#openRequests.get(requestId);
    let verdict: RebootVerdict | undefined = this.#refuseForOtherHolder(nodeId);
    if (verdict === undefined) {
      // The holder may request the lock again. The claim comes before the first await,
      // because it must follow the order in which the requests were delivered.
      if (request.kind === 'request') this.#claims.add(requestId, nodeId, requesterId);
      const saved =
        request.kind === 'request' &&
        Promise.race([this.#saved, sleep(SAVE_TIMEOUT_MS, undefined, { ref: false })]);
      verdict = await (own?.judge?.() ?? this.#options.judge(nodeId)).catch(
        (error): RebootRefusal => ({
          kind: 'harmful',
          code: 'BlockerFailed',
          permanent: false,
          reason: `An exporter failed to check for reboot blockers (${error}).`,
          nextStep: 'Run on each node: journalctl -u corosync-exporter -n 20',
        }),
      );
      // Once this exporter has approved, it must not forget the claim, even after SIGKILL.
      // The operator can turn `unknown` into an approval.
      if (verdict.kind !== 'harmful') await saved;
    }
    own?.details.set(requesterId, verdict);
    await this.#sendVerdict(requestId, verdict, own === undefined);
  }

  /** Sends a reply. If a peer has asked, a message with the whole verdict precedes it. */
  async #sendVerdict(
    requestId: string,
    verdict: RebootVerdict,
    isForPeer: boolean,
  ): Promise<void> {
    let refusal = verdict.kind === 'safe' ? undefined : verdict;
    const hasDetails = refusal !== undefined || verdict.services !== undefined;
    if (isForPeer && hasDetails)
      if (!(await this.#send({ kind: 'verdict', requestId, verdict })))
        refusal ??= NOT_SENT;
    await this.#send({
      kind: 'reply',
      requestId,
      refusal: refusal?.reason,
      permanent: refusal?.permanent,
    });
  }

  /** Receives messages until the condition holds. Resolves to false after the timeout. */
  async #waitUntil(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const until = performance.now() + timeoutMs;
    while (!condition()) {
      if (performance.now() >= until) return false;
      await sleep(REPLY_POLL_INTERVAL_MS);
      this.#options.receive();
    }
    return true;
  }

  /**
   * Multicasts a message to the lock's CPG group, with retries. Resolves to false if Corosync
   * did not accept it in time.
   */
  async #send(message: LockGroupMessage): Promise<boolean> {
    const until = performance.now() + SEND_TIMEOUT_MS;
    const text = encodeLockGroupMessage(message);
    while (!(await this.#options.send(text))) {
      if (performance.now() >= until) return false;
      await sleep(SEND_RETRY_DELAY_MS);
    }
    return true;
  }
}
