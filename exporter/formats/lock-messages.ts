// The messages in the CPG group of the reboot lock. docs/formats/peer-messages.md describes
// them, and peer-messages.ts encodes those that version 0.6.0 understands.

import type { RebootVerdict } from '../model/reboot.ts';
import { parseJsonObject } from '../util/validate.ts';
import {
  decodeRebootLockMessage,
  encodeRebootLockMessage,
  type RebootLockMessage,
} from './peer-messages.ts';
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

/**
 * Any message in the CPG group of the reboot lock. Version 0.6.0 ignores all but a
 * `RebootLockMessage`.
 */
export type LockGroupMessage =
  | RebootLockMessage
  /** Asks every exporter whether a node could reboot, and claims nothing. */
  | { readonly kind: 'dryRun'; readonly requestId: string; readonly nodeId: number }
  /** Precedes a reply, with all that the reply has no keys for. Since version 0.8.0. */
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
    case 'dryRun':
      return JSON.stringify({ dryRun: message.requestId, nodeId: message.nodeId });
    case 'verdict':
      return JSON.stringify({
        verdict: message.requestId,
        ...toWireVerdict(message.verdict),
      });
    case 'handover':
      return JSON.stringify({ claims: message.claims, released: message.releasedIds });
    default:
      return encodeRebootLockMessage(message);
  }
}

/**
 * Decodes and validates a message from the CPG group of the reboot lock. Returns undefined
 * for any other text.
 */
export function decodeLockGroupMessage(text: string): LockGroupMessage | undefined {
  const legacy = decodeRebootLockMessage(text);
  if (legacy !== undefined) return legacy;
  const fields = parseJsonObject(text);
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
