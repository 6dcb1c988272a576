// The messages in the CPG group of the reboot lock. docs/formats/peer-messages.md describes
// them, and legacy-protocol.ts encodes those that version 0.6.0 understands.

import { parseJsonObject } from '../util/validate.ts';
import {
  decodeRebootLockMessage,
  encodeRebootLockMessage,
  type RebootLockMessage,
} from './legacy-protocol.ts';

/** A claim on the reboot lock, as one exporter hands it to another. */
export interface SharedClaim {
  readonly requestId: string;
  readonly nodeId: number;
  /** The rest of the TTL. */
  readonly remainingMs: number;
  /** The node's boot ID at the time of the request. */
  readonly bootId: string | undefined;
  /** The node was offline at the time of the request, so the claim ends when it returns. */
  readonly wasOffline: boolean;
}

/** Any message in the lock's group. Version 0.6.0 ignores all but a `RebootLockMessage`. */
export type LockGroupMessage =
  | RebootLockMessage
  /** Asks every exporter whether a node could reboot, and claims nothing. */
  | { readonly kind: 'dryRun'; readonly requestId: string; readonly nodeId: number }
  /** Tells an exporter that has joined which claims are in force, and which were released. */
  | {
      readonly kind: 'handover';
      readonly claims: readonly SharedClaim[];
      readonly releasedIds: readonly string[];
    };

/** Encodes a message for the lock's group as JSON. */
export function encodeLockGroupMessage(message: LockGroupMessage): string {
  switch (message.kind) {
    case 'dryRun':
      return JSON.stringify({ dryRun: message.requestId, nodeId: message.nodeId });
    case 'handover':
      return JSON.stringify({ claims: message.claims, released: message.releasedIds });
    default:
      return encodeRebootLockMessage(message);
  }
}

/** Decodes and validates a message in the lock's group. Returns undefined for any other text. */
export function decodeLockGroupMessage(text: string): LockGroupMessage | undefined {
  const legacy = decodeRebootLockMessage(text);
  if (legacy !== undefined) return legacy;
  const { dryRun, nodeId, claims, released } = parseJsonObject(text);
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

function decodeClaim(value: unknown): SharedClaim | undefined {
  const { requestId, nodeId, remainingMs, bootId, wasOffline } = Object(value);
  if (!isString(requestId) || !isInteger(nodeId) || !isInteger(remainingMs))
    return undefined;
  return {
    requestId,
    nodeId,
    remainingMs,
    bootId: isString(bootId) ? bootId : undefined,
    wasOffline: wasOffline === true,
  };
}
