import type { SharedClaim } from './lock-messages.ts';

/** A node that has not rebooted within this time loses the lock. */
export const LOCK_TTL_MS = 600_000;
/** Limits the memory, and the size of a handover message. */
const MAX_ENDED_CLAIMS = 100;

/** What the claims need to know about a node. */
export interface NodeStatus {
  /** The node is known not to be a member of the cluster. */
  readonly isOffline: boolean;
  /** The boot ID that the node's exporter reports. Undefined while it reports none. */
  readonly bootId: string | undefined;
}

/** A request's hold on the reboot lock. */
export interface Claim extends Omit<SharedClaim, 'remainingMs'> {
  /** When the TTL elapses, on the monotonic clock. */
  readonly deadline: number;
  /** The same time in milliseconds since the Unix epoch. It is only displayed. */
  readonly expiresAt: number;
}

/** One exporter's record of the claims on the reboot lock, and of those that have ended. */
export class LockClaims {
  readonly #getNodeStatus: (nodeId: number) => NodeStatus;
  /** By request ID. A denied request releases only its own claim. */
  readonly #claims = new Map<string, Claim>();
  /** By request ID, the oldest first. A late handover must not bring these back. */
  readonly #ended = new Map<string, 'released' | 'lapsed'>();

  constructor(getNodeStatus: (nodeId: number) => NodeStatus) {
    this.#getNodeStatus = getNodeStatus;
  }

  /** The IDs of the latest requests that were withdrawn, or released by an operator. */
  get releasedIds(): readonly string[] {
    return [...this.#ended].filter(([, how]) => how === 'released').map(([id]) => id);
  }

  /** Lists the claims that are in force, the one that expires last at the end. */
  list(): readonly Claim[] {
    for (const claim of this.#claims.values())
      if (this.#hasLapsed(claim)) this.#end(claim.requestId, 'lapsed');
    return [...this.#claims.values()].sort((a, b) => a.deadline - b.deadline);
  }

  /** Lists the claims that are in force, in a form that does not depend on the local clock. */
  share(): readonly SharedClaim[] {
    return this.list().map(({ deadline, expiresAt, ...claim }) => ({
      ...claim,
      remainingMs: Math.ceil(deadline - performance.now()),
    }));
  }

  /** Adds the claim of a request that has just been delivered. */
  add(requestId: string, nodeId: number): void {
    const { isOffline, bootId } = this.#getNodeStatus(nodeId);
    const remainingMs = LOCK_TTL_MS;
    this.adopt({ requestId, nodeId, bootId, wasOffline: isOffline, remainingMs });
  }

  /** Adds a claim that another exporter has handed over, unless it is known to have ended. */
  adopt({ remainingMs, ...claim }: SharedClaim): void {
    if (this.#ended.has(claim.requestId)) return;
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
  }

  /** Ends the claim of a request, even if it has yet to be handed over. */
  release(requestId: string): void {
    this.#end(requestId, 'released');
  }

  #hasLapsed({ nodeId, deadline, bootId, wasOffline }: Claim): boolean {
    if (performance.now() >= deadline) return true;
    const node = this.#getNodeStatus(nodeId);
    if (node.bootId === undefined) return false;
    return wasOffline
      ? !node.isOffline
      : bootId !== undefined && bootId !== node.bootId;
  }

  #end(requestId: string, how: 'released' | 'lapsed'): void {
    this.#claims.delete(requestId);
    this.#ended.set(requestId, how);
    const [oldestId = ''] = this.#ended.keys();
    if (this.#ended.size > MAX_ENDED_CLAIMS) this.#ended.delete(oldestId);
  }
}
