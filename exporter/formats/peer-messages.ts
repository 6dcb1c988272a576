// The messages in the CPG group of the peer reports.
// docs/development/formats/peer-messages.md describes them.

import { createHash } from 'node:crypto';
import type { NodeReportSharedWithPeers } from '../model/peers.ts';
import type { FailoverBlocker } from '../model/service.ts';
import type { ClockIdentity, SharedHistory } from '../model/shared-history.ts';
import { parseJsonObject } from '../util/validate.ts';
import {
  BOOLEAN,
  type Codec,
  type CodecsByKind,
  checked,
  decodeFirstValid,
  encodeByKind,
  INLINE,
  INTEGER,
  implied,
  lenient,
  lenientListOf,
  listOf,
  NUMBER,
  objectOf,
  omittingDefault,
  optional,
  type Rows,
  recordOf,
  STRING,
  STRINGS,
  withDefault,
} from './codec.ts';
import { EVENT } from './event.ts';
import { LINK_QUALITY } from './link-quality.ts';
import { MEMBERSHIP_RECORD } from './membership-record.ts';
import { NEXT_STEP } from './next-step.ts';

const PREDICTION_ID_LENGTH = 16;
const SEND_TIME_SUFFIX = /,"clock":(\d+)}$/;

/** The part of a peer report that says which of the node's resources could not fail over. */
export type ReportedPrediction = Pick<
  NodeReportSharedWithPeers,
  'blockedResources' | 'failoverBlockers'
>;

/** Any message in the CPG group of the peer reports. */
export type PeerGroupMessage =
  /** Describes the sender's node. `predictionId` refers to a prediction that is sent apart. */
  | {
      readonly kind: 'report';
      readonly report: NodeReportSharedWithPeers;
      readonly predictionId?: string | undefined;
    }
  /** A failover prediction that is too large to be a part of the report. */
  | { readonly kind: 'prediction'; readonly prediction: ReportedPrediction }
  /** Some events and membership records. */
  | { readonly kind: 'history'; readonly history: SharedHistory & ClockIdentity };

/** A flag that only counts if it is true. */
const FLAG: Codec<boolean | undefined> = lenient(
  checked<boolean>((json) => json === true),
);

/** An optional value of the wrong type is dropped, and does not invalidate the report. */
const FAILOVER_BLOCKER = objectOf<FailoverBlocker>({
  resources: STRINGS,
  cause: ['why', STRING],
  command: NEXT_STEP,
  fenceDevice: ['device', lenient(STRING)],
  isIntentional: ['isMeant', lenient(BOOLEAN)],
  isCauseUnknown: FLAG,
  isQuorumUnknown: FLAG,
  mayPass: FLAG,
});

const PREDICTION_ROWS: Rows<ReportedPrediction> = {
  blockedResources: ['notReady', optional(STRINGS)],
  failoverBlockers: ['losses', optional(listOf(FAILOVER_BLOCKER))],
};

const REPORT = objectOf<NodeReportSharedWithPeers>({
  quorate: BOOLEAN,
  downLinks: ['down', optional(recordOf(listOf(INTEGER), /^\d+$/))],
  ...PREDICTION_ROWS,
  boot: optional(STRING),
  uptimeAtJoinSeconds: ['age', optional(NUMBER)],
  configHash: ['hash', optional(INTEGER)],
  knownKeysHash: ['knownHash', optional(INTEGER)],
  configVersion: ['version', optional(INTEGER)],
  isStateDirWritable: ['canWrite', optional(BOOLEAN)],
  pendingChanges: ['unread', optional(STRINGS)],
  linkQuality: ['links', optional(LINK_QUALITY)],
  clockSteps: ['steps', optional(INTEGER)],
  clockLeads: ['ahead', optional(recordOf(NUMBER))],
});

const HISTORY = objectOf<SharedHistory & ClockIdentity>({
  records: ['stays', withDefault([], lenientListOf(MEMBERSHIP_RECORD))],
  events: ['news', omittingDefault([], lenientListOf(EVENT))],
  bootId: ['boot', optional(STRING)],
  clockSteps: ['steps', optional(INTEGER)],
});

/** No key names the kind, so a receiver tries them in this order. */
const MESSAGES: CodecsByKind<PeerGroupMessage> = {
  report: objectOf({
    kind: implied('report'),
    report: [INLINE, REPORT],
    predictionId: ['complete', optional(STRING)],
  }),
  prediction: objectOf({
    kind: implied('prediction'),
    prediction: objectOf<ReportedPrediction>(PREDICTION_ROWS),
  }),
  history: objectOf({ kind: implied('history'), history: HISTORY }),
};

/** Encodes a message for the CPG group of the peer reports as JSON. */
export const encodePeerGroupMessage = (message: PeerGroupMessage): string =>
  JSON.stringify(encodeByKind(MESSAGES, message));

/**
 * Decodes and validates a message from the CPG group of the peer reports. Returns undefined for
 * any other text, since every process that Corosync admits can write to the group. Unknown keys
 * and unknown kinds of events are skipped, because a later version may send them.
 */
export const decodePeerGroupMessage = (text: string): PeerGroupMessage | undefined =>
  decodeFirstValid<PeerGroupMessage>(Object.values(MESSAGES), parseJsonObject(text));

/** Returns the ID by which a report refers to the JSON of a prediction message. */
export const computePredictionId = (json: string): string =>
  createHash('sha256').update(json).digest('hex').slice(0, PREDICTION_ID_LENGTH);

/** Adds the sender's wall clock to an encoded report or history message, as its last key. */
export const appendSendTime = (text: string, nowMs: number): string =>
  `${text.slice(0, -1)},"clock":${nowMs}}`;

/**
 * Splits a received message into its JSON text and the send time that
 * `appendSendTime()` added. Most reports differ from the previous one only in that
 * time, so a receiver can compare `content` instead of decoding the report again.
 */
export function splitSendTime(text: string): {
  readonly content: string;
  readonly sentAtMs: number | undefined;
} {
  const match = SEND_TIME_SUFFIX.exec(text);
  return match
    ? { content: `${text.slice(0, match.index)}}`, sentAtMs: Number(match[1]) }
    : { content: text, sentAtMs: undefined };
}
