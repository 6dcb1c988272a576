import type { WireRebootLockClaim } from '../../formats/lock-messages.ts';

/**
 * The time to live of the reboot lock. A node that has not rebooted within this time loses
 * the lock.
 */
export const LOCK_TTL_MS = 600_000;
/**
 * The age from which a claim counts as granted without its requester's word. By then, the requester
 * has stopped waiting for replies, and has withdrawn a request that was denied.
 */
const DECISION_MS = 12_000;
/**
 * The most released or expired reboot lock requests that are remembered. It limits memory
 * use, and the size of the message that sends the lock's state to a joining exporter.
 */
const MAX_ENDED_CLAIMS = 100;

/**
 * A claim on the reboot lock for one node. It starts when Corosync delivers the lock
 * request, and ends when it is released or expires, or the node is back from its reboot.
 */
export interface RebootLockClaim extends Omit<WireRebootLockClaim, 'remainingMs'> {
  /** When this claim on the reboot lock expires, on the monotonic clock. */
  readonly deadline: number;
  /**
   * When this claim on the reboot lock expires, in milliseconds since the Unix epoch.
   * It is only displayed.
   */
  readonly expiresAt: number;
  /** The node whose exporter has asked. Unknown for a claim from a handover or from the file. */
  readonly requesterId?: number | undefined;
  /** The requester has said that the request was granted. */
  readonly isConfirmed?: boolean;
}

interface ClaimEnd {
  readonly how: 'released' | 'lapsed';
  /** When this exporter first learned of the end, on the monotonic clock. */
  readonly at: number;
}

/**
 * One exporter's record of the claims on the reboot lock, both active and
 * ended. Each belongs to one request to reboot a node.
 */
export class RebootLockClaims {
  readonly #getBootId: (nodeId: number) => string | undefined;
  readonly #onChange: () => void;
  /**
   * The active claims on the reboot lock, by request ID, so that a denied request
   * releases only its own claim.
   */
  readonly #claims = new Map<string, RebootLockClaim>();
  /**
   * How each past claim on the reboot lock ended, by request ID, the oldest first. It
   * prevents a late message from a peer from restoring an ended claim.
   */
  readonly #ended = new Map<string, ClaimEnd>();

  /** Creates an empty record. `onChange` is called when a claim starts, changes or ends. */
  constructor(getBootId: (nodeId: number) => string | undefined, onChange: () => void) {
    this.#getBootId = getBootId;
    this.#onChange = onChange;
  }

  /**
   * Lists the IDs of the latest requests that were released or withdrawn, or that have lapsed.
   * After the TTL, no exporter can still hold their claims.
   */
  listEnded(kind: ClaimEnd['how']): readonly string[] {
    return [...this.#ended]
      .filter(([, { how, at }]) => how === kind && performance.now() - at < LOCK_TTL_MS)
      .map(([id]) => id);
  }

  /** Lists the active claims on the reboot lock, the earliest expiry first. */
  list(): readonly RebootLockClaim[] {
    for (const claim of this.#claims.values()) this.#update(claim);
    return [...this.#claims.values()].sort((a, b) => a.deadline - b.deadline);
  }

  /** Lists the active claims whose request was granted, the earliest expiry first. */
  listGranted(): readonly RebootLockClaim[] {
    return this.list().filter(
      ({ isConfirmed, deadline }) =>
        isConfirmed || deadline - performance.now() <= LOCK_TTL_MS - DECISION_MS,
    );
  }

  /**
   * Lists the active claims on the reboot lock for sending to other exporters. Each has
   * its remaining time instead of a deadline on the local clock.
   */
  share(): readonly WireRebootLockClaim[] {
    return this.list().map(({ requestId, nodeId, bootId, deadline }) => ({
      requestId,
      nodeId,
      bootId,
      remainingMs: Math.ceil(deadline - performance.now()),
    }));
  }

  /**
   * Claims the reboot lock for a node, when Corosync has just delivered the request for it.
   */
  add(requestId: string, nodeId: number, requesterId: number): void {
    this.adopt({
      requestId,
      nodeId,
      requesterId,
      bootId: this.#getBootId(nodeId),
      remainingMs: LOCK_TTL_MS,
    });
  }

  /** Notes that a request was granted. With `senderId`, only if that node has made the request. */
  confirm(requestId: string, senderId?: number): void {
    const claim = this.#claims.get(requestId);
    if (claim && (senderId === undefined || senderId === claim.requesterId))
      this.#claims.set(requestId, { ...claim, isConfirmed: true });
  }

  /**
   * Stores a claim on the reboot lock, such as one received from another exporter,
   * unless it is known to have ended.
   */
  adopt({
    remainingMs,
    ...claim
  }: WireRebootLockClaim & Pick<RebootLockClaim, 'requesterId'>): void {
    if (this.hasEnded(claim.requestId)) return;
    const known = this.#claims.get(claim.requestId);
    const ttlMs = Math.min(remainingMs, LOCK_TTL_MS);
    this.#claims.set(claim.requestId, {
      ...claim,
      deadline: performance.now() + ttlMs,
      expiresAt: Date.now() + ttlMs,
      ...known,
      // An exporter that had just started may have had no report from the node.
      bootId: known?.bootId ?? claim.bootId,
    });
    this.#onChange();
  }

  /**
   * Ends a request's claim on the reboot lock. If this exporter does not know the
   * claim yet, it will ignore it when a peer sends it.
   */
  release(requestId: string): void {
    this.#end(requestId, 'released');
  }

  /** Whether this exporter knows that a request's claim was released, or has lapsed. */
  hasEnded(requestId: string): boolean {
    return this.#ended.has(requestId);
  }

  /**
   * Ends a claim that has expired, or whose node has rebooted. A node that merely returns to
   * the cluster keeps its claim, because it may still be about to reboot.
   */
  #update(claim: RebootLockClaim): void {
    const bootId = this.#getBootId(claim.nodeId) ?? claim.bootId;
    if (performance.now() >= claim.deadline || bootId !== (claim.bootId ?? bootId))
      this.#end(claim.requestId, 'lapsed');
    else if (bootId !== claim.bootId) {
      this.#claims.set(claim.requestId, { ...claim, bootId });
      this.#onChange();
    }
  }

  #end(requestId: string, how: ClaimEnd['how']): void {
    this.#claims.delete(requestId);
    this.#ended.set(requestId, {
      how,
      at: this.#ended.get(requestId)?.at ?? performance.now(),
    });
    const [oldestId = ''] = this.#ended.keys();
    if (this.#ended.size > MAX_ENDED_CLAIMS) this.#ended.delete(oldestId);
    this.#onChange();
  }
}
