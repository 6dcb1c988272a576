// The messages in the CPG group of the reboot lock.
// docs/development/formats/peer-messages.md describes them.

import type { RebootVerdict } from '../model/reboot.ts';
import { parseJsonObject } from '../util/validate.ts';
import { decodeVerdict, toWireVerdict } from './reboot-verdict.ts';

/**
 * A claim on the reboot lock for one node, in the form in which exporters send it to
 * each other.
 */
export interface WireRebootLockClaim {
  readonly requestId: string;
  readonly nodeId: number;
  /** The time until this claim on the reboot lock expires, in milliseconds. */
  readonly remainingMs: number;
  /** The first boot ID that the node to reboot has reported since the request. */
  readonly bootId: string | undefined;
}

/**
 * What one exporter knows about the reboot lock: the active claims, and the IDs of the
 * latest requests that were released.
 */
export interface ActiveAndReleasedLockClaims {
  readonly claims: readonly WireRebootLockClaim[];
  readonly releasedIds: readonly string[];
}

/** Any message in the CPG group of the reboot lock. */
export type LockGroupMessage =
  /** Asks every exporter whether a node may reboot. */
  | { readonly kind: 'request'; readonly requestId: string; readonly nodeId: number }
  /** One exporter's answer. Without `refusal`, it approves the request. */
  | {
      readonly kind: 'reply';
      readonly requestId: string;
      readonly refusal: string | undefined;
      /** In a refusal: retrying the reboot request later will not help. */
      readonly permanent?: boolean | undefined;
    }
  /** Withdraws a request that was denied, so that another node can take the lock. */
  | { readonly kind: 'release'; readonly requestId: string }
  /** Asks every exporter whether a node could reboot, and claims nothing. */
  | { readonly kind: 'dryRun'; readonly requestId: string; readonly nodeId: number }
  /** Precedes a reply, with all that the reply has no keys for. */
  | {
      readonly kind: 'verdict';
      readonly requestId: string;
      readonly verdict: RebootVerdict;
    }
  /** Tells an exporter that has joined which claims are in force, and which were released. */
  | ({ readonly kind: 'handover' } & ActiveAndReleasedLockClaims);

/** Encodes a message for the CPG group of the reboot lock as JSON. */
export function encodeLockGroupMessage(message: LockGroupMessage): string {
  switch (message.kind) {
    case 'request':
      return JSON.stringify({ question: message.requestId, reboot: message.nodeId });
    case 'reply':
      return JSON.stringify({
        question: message.requestId,
        reason: message.refusal ?? '',
        permanent: message.permanent || undefined,
      });
    case 'release':
      return JSON.stringify({ question: message.requestId, over: true });
    case 'dryRun':
      return JSON.stringify({ dryRun: message.requestId, nodeId: message.nodeId });
    case 'verdict':
      return JSON.stringify({
        verdict: message.requestId,
        ...toWireVerdict(message.verdict),
      });
    case 'handover':
      return JSON.stringify({ claims: message.claims, released: message.releasedIds });
  }
}

/**
 * Decodes and validates a message from the CPG group of the reboot lock. Returns undefined
 * for any other text, since every process that Corosync admits can write to the group.
 */
export function decodeLockGroupMessage(text: string): LockGroupMessage | undefined {
  const fields = parseJsonObject(text);
  if (isString(fields.question)) return decodeQuestion(fields.question, fields);
  const { dryRun, nodeId, claims, released, verdict: requestId } = fields;
  if (isString(requestId)) {
    const verdict = decodeVerdict(fields);
    return verdict && { kind: 'verdict', requestId, verdict };
  }
  if (isString(dryRun) && isInteger(nodeId))
    return { kind: 'dryRun', requestId: dryRun, nodeId };
  if (!Array.isArray(claims) || !Array.isArray(released)) return undefined;
  return {
    kind: 'handover',
    claims: claims.flatMap((claim) => decodeClaim(claim) ?? []),
    releasedIds: released.filter(isString),
  };
}

const isString = (value: unknown): value is string => typeof value === 'string';
const isInteger = (value: unknown): value is number => Number.isInteger(value);

/** Decodes one of the three messages that have their request ID in the key `question`. */
function decodeQuestion(
  requestId: string,
  { reboot, reason, permanent, over }: Readonly<Record<string, unknown>>,
): LockGroupMessage | undefined {
  if (isInteger(reboot)) return { kind: 'request', requestId, nodeId: reboot };
  if (isString(reason))
    return {
      kind: 'reply',
      requestId,
      refusal: reason || undefined,
      ...(permanent === true && { permanent }),
    };
  return over === true ? { kind: 'release', requestId } : undefined;
}

function decodeClaim(value: unknown): WireRebootLockClaim | undefined {
  const { requestId, nodeId, remainingMs, bootId } = Object(value);
  if (!isString(requestId) || !isInteger(nodeId) || !isInteger(remainingMs))
    return undefined;
  return {
    requestId,
    nodeId,
    remainingMs,
    bootId: isString(bootId) ? bootId : undefined,
  };
}
