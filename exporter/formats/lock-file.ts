// The saved state of the reboot lock. docs/development/formats/reboot-lock-file.md describes it.

import { parseJsonObject } from '../util/validate.ts';
import {
  type ActiveAndReleasedLockClaims,
  decodeLockGroupMessage,
  encodeLockGroupMessage,
} from './lock-messages.ts';

/** A moment on the local node, measured without its wall clock. */
export interface BootIdAndUptime {
  readonly bootId: string;
  readonly uptimeMs: number;
}

/** Encodes the state of the reboot lock for its file: a handover message, with the time. */
export function encodeLockFile(
  state: ActiveAndReleasedLockClaims,
  now: BootIdAndUptime,
): string {
  const handover = encodeLockGroupMessage({ kind: 'handover', ...state });
  return JSON.stringify({ ...now, ...parseJsonObject(handover) });
}

/** Returns the saved state, without the time that has passed. Throws if the text is invalid. */
export function decodeLockFile(
  text: string,
  now: BootIdAndUptime,
): ActiveAndReleasedLockClaims {
  const state = decodeLockGroupMessage(text);
  const { bootId, uptimeMs } = parseJsonObject(text);
  if (state?.kind !== 'handover' || typeof uptimeMs !== 'number')
    throw new Error('invalid content');
  // The wall clock can be wrong after a boot, so the downtime does not count. The lock
  // then expires late, but never early.
  const hasRebooted = bootId !== now.bootId;
  const elapsedMs = Math.max(0, now.uptimeMs - (hasRebooted ? 0 : uptimeMs));
  const claims = state.claims
    // This node's own claim has ended with its reboot.
    .filter((claim) => !hasRebooted || claim.bootId !== bootId)
    .map((claim) => ({ ...claim, remainingMs: claim.remainingMs - elapsedMs }))
    .filter(({ remainingMs }) => remainingMs > 0);
  return { claims, releasedIds: state.releasedIds };
}

/**
 * Returns how long the local node's own claim had left when the file was written, if the node has
 * rebooted since.
 */
export function decodeOwnRemainingMs(
  text: string,
  currentBootId: string,
): number | undefined {
  const state = decodeLockGroupMessage(text);
  const { bootId } = parseJsonObject(text);
  if (state?.kind !== 'handover' || bootId === currentBootId) return undefined;
  return state.claims.findLast((claim) => claim.bootId === bootId)?.remainingMs;
}
