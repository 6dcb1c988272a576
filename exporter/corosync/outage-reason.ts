import { CsError } from '../../src/index.ts';
import type { CorosyncUnreachableReason } from '../model/corosync-unreachable.ts';
import { HUNG_CALL_TIMEOUT_MS } from './hung-calls.ts';

const OUTAGE_BY_ERROR_CODE: ReadonlyMap<number | undefined, CorosyncUnreachableReason> =
  new Map([
    [CsError.CS_ERR_ACCESS, 'refused'],
    [CsError.CS_ERR_NOT_EXIST, 'isolated'],
    [CsError.CS_ERR_NO_SPACE, 'full'],
    [CsError.CS_ERR_NO_MEMORY, 'full'],
  ]);

/**
 * Returns why Corosync is unreachable, by the result code of a failed connection attempt.
 * Undefined if the code proves no particular reason.
 */
export function classifyConnectError(
  code: number | undefined,
): CorosyncUnreachableReason | undefined {
  return OUTAGE_BY_ERROR_CODE.get(code);
}

/**
 * Returns why a probe has timed out. A dispatch notices at once that Corosync has exited, but a
 * call needs longer than the probe's timeout. So after an exit, only a probe that hangs for
 * longer still proves a frozen successor.
 */
export function classifyTimeout(
  lastOutage: CorosyncUnreachableReason | undefined,
  unansweredMs: number,
): CorosyncUnreachableReason {
  const mayHaveExited = lastOutage === 'stopped' && unansweredMs < HUNG_CALL_TIMEOUT_MS;
  return mayHaveExited ? 'stopped' : 'frozen';
}
