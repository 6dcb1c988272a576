// The messages in the CPG group of the reboot lock.
// docs/development/formats/peer-messages.md describes them.

import type { RebootVerdict } from '../model/reboot.ts';
import { isString, parseJsonObject } from '../util/validate.ts';
import {
  type Codec,
  type CodecsByKind,
  decodeFirstValid,
  encodeByKind,
  INLINE,
  INTEGER,
  INVALID,
  implied,
  lenient,
  lenientListOf,
  objectOf,
  STRING,
} from './codec.ts';
import { VERDICT } from './reboot-verdict.ts';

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

const CLAIM = objectOf<WireRebootLockClaim>({
  requestId: STRING,
  nodeId: INTEGER,
  bootId: lenient(STRING),
  remainingMs: INTEGER,
});

/** An approval has an empty text. */
const REFUSAL: Codec<string | undefined> = {
  encode: (refusal) => refusal ?? '',
  decode: (json) => (json === '' ? undefined : STRING.decode(json)),
};

const TRUE_OR_MISSING: Codec<boolean | undefined> = {
  encode: (value) => value || undefined,
  decode: (json) => json === true || undefined,
};

const RELEASE_MARKER: Codec<'release'> = {
  encode: () => true,
  decode: (json) => (json === true ? 'release' : INVALID),
};

const MESSAGES: CodecsByKind<LockGroupMessage> = {
  request: objectOf({
    kind: implied('request'),
    requestId: ['question', STRING],
    nodeId: ['reboot', INTEGER],
  }),
  reply: objectOf({
    kind: implied('reply'),
    requestId: ['question', STRING],
    refusal: ['reason', REFUSAL],
    permanent: TRUE_OR_MISSING,
  }),
  release: objectOf({
    requestId: ['question', STRING],
    kind: ['over', RELEASE_MARKER],
  }),
  dryRun: objectOf({
    kind: implied('dryRun'),
    requestId: ['dryRun', STRING],
    nodeId: INTEGER,
  }),
  verdict: objectOf({
    kind: implied('verdict'),
    requestId: ['verdict', STRING],
    verdict: [INLINE, VERDICT],
  }),
  handover: objectOf({
    kind: implied('handover'),
    claims: lenientListOf(CLAIM),
    releasedIds: ['released', lenientListOf(STRING)],
  }),
};

/** Encodes a message for the CPG group of the reboot lock as JSON. */
export const encodeLockGroupMessage = (message: LockGroupMessage): string =>
  JSON.stringify(encodeByKind(MESSAGES, message));

/**
 * Decodes and validates a message from the CPG group of the reboot lock. Returns undefined
 * for any other text, since every process that Corosync admits can write to the group.
 */
export function decodeLockGroupMessage(text: string): LockGroupMessage | undefined {
  const json = parseJsonObject(text);
  const { request, reply, release, verdict, dryRun, handover } = MESSAGES;
  const decodeAs = (
    ...codecs: Pick<Codec<LockGroupMessage>, 'decode'>[]
  ): LockGroupMessage | undefined => decodeFirstValid(codecs, json);
  // No key names the kind. A malformed message must not pass for one of another kind.
  if (isString(json.question)) return decodeAs(request, reply, release);
  return isString(json.verdict) ? decodeAs(verdict) : decodeAs(dryRun, handover);
}
