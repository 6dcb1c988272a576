// The messages in the CPG group of the peer reports.
// docs/development/formats/peer-messages.md describes them.

import { createHash } from 'node:crypto';
import type { NodeReportSharedWithPeers } from '../model/peers.ts';
import type { FailoverBlocker } from '../model/service.ts';
import type { ClockIdentity, SharedHistory } from '../model/shared-history.ts';
import {
  type FieldValidators,
  hasFields,
  isBoolean,
  isListOf,
  isString,
  isStringList,
  optional,
  parseJsonObject,
  type Validator,
} from '../util/validate.ts';
import { isClusterEvent } from './event.ts';
import {
  decodeLinkQualityReport,
  encodeLinkQualityReport,
  isWireLinkQualityReport,
  type WireLinkQualityReport,
} from './link-quality.ts';
import {
  parseMembershipRecord,
  serializeMembershipRecord,
} from './membership-record.ts';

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

interface WirePrediction {
  readonly notReady?: readonly string[] | undefined;
  readonly losses?: readonly WireFailoverBlocker[] | undefined;
}

/** A peer report as it is sent. `NodeReportSharedWithPeers` documents the meaning of the values. */
interface WireReport extends WirePrediction {
  readonly quorate: boolean;
  readonly down?: Readonly<Record<number, readonly number[]>> | undefined;
  readonly boot?: string | undefined;
  readonly age?: number | undefined;
  readonly hash?: number | undefined;
  readonly knownHash?: number | undefined;
  readonly version?: number | undefined;
  readonly canWrite?: boolean | undefined;
  readonly unread?: readonly string[] | undefined;
  readonly links?: WireLinkQualityReport | undefined;
  readonly steps?: number | undefined;
  readonly ahead?: Readonly<Record<number, number>> | undefined;
  readonly complete?: string | undefined;
}

/** A history message as it is received. Its events and records are validated one by one. */
interface WireHistory {
  readonly stays?: readonly unknown[] | undefined;
  readonly news?: readonly unknown[] | undefined;
  readonly boot?: string | undefined;
  readonly steps?: number | undefined;
}

interface WireFailoverBlocker {
  readonly resources: readonly string[];
  readonly why: string;
  readonly command: string;
  readonly device?: string | undefined;
  readonly isMeant?: boolean | undefined;
  readonly isCauseUnknown?: boolean | undefined;
  readonly isQuorumUnknown?: boolean | undefined;
  readonly mayPass?: boolean | undefined;
}

/** Encodes a message for the CPG group of the peer reports as JSON. */
export function encodePeerGroupMessage(message: PeerGroupMessage): string {
  switch (message.kind) {
    case 'report':
      return JSON.stringify(toWireReport(message.report, message.predictionId));
    case 'prediction':
      return JSON.stringify({ prediction: toWirePrediction(message.prediction) });
    case 'history':
      return JSON.stringify({ history: toWireHistory(message.history) });
  }
}

/**
 * Decodes and validates a message from the CPG group of the peer reports. Returns undefined for
 * any other text, since every process that Corosync admits can write to the group. Unknown keys
 * and unknown kinds of events are skipped, because a later version may send them.
 */
export function decodePeerGroupMessage(text: string): PeerGroupMessage | undefined {
  const message = parseJsonObject(text);
  const { prediction, history } = message;
  if (hasFields(message, REPORT_FIELDS))
    return {
      kind: 'report',
      report: fromWireReport(message),
      predictionId: message.complete,
    };
  if (hasFields(prediction, PREDICTION_FIELDS))
    return { kind: 'prediction', prediction: fromWirePrediction(prediction) };
  if (hasFields(history, HISTORY_FIELDS))
    return { kind: 'history', history: fromWireHistory(history) };
  return undefined;
}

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

const toWireReport = (
  report: NodeReportSharedWithPeers,
  predictionId: string | undefined,
): object => ({
  quorate: report.quorate,
  down: report.downLinks,
  ...toWirePrediction(report),
  boot: report.boot,
  age: report.uptimeAtJoinSeconds,
  hash: report.configHash,
  knownHash: report.knownKeysHash,
  version: report.configVersion,
  canWrite: report.isStateDirWritable,
  unread: report.pendingChanges,
  links: report.linkQuality && encodeLinkQualityReport(report.linkQuality),
  steps: report.clockSteps,
  ahead: report.clockLeads,
  complete: predictionId,
});

const fromWireReport = (report: WireReport): NodeReportSharedWithPeers => ({
  quorate: report.quorate,
  downLinks: report.down,
  ...fromWirePrediction(report),
  boot: report.boot,
  uptimeAtJoinSeconds: report.age,
  configHash: report.hash,
  knownKeysHash: report.knownHash,
  configVersion: report.version,
  isStateDirWritable: report.canWrite,
  pendingChanges: report.unread,
  linkQuality: report.links && decodeLinkQualityReport(report.links),
  clockSteps: report.steps,
  clockLeads: report.ahead,
});

const toWirePrediction = (prediction: ReportedPrediction): WirePrediction => ({
  notReady: prediction.blockedResources,
  losses: prediction.failoverBlockers?.map(toWireBlocker),
});

const fromWirePrediction = ({
  notReady,
  losses,
}: WirePrediction): ReportedPrediction => ({
  blockedResources: notReady,
  failoverBlockers: losses?.map(fromWireBlocker),
});

const toWireHistory = (history: SharedHistory & ClockIdentity): WireHistory => ({
  stays: history.records.map(serializeMembershipRecord),
  news: history.events.length > 0 ? history.events : undefined,
  boot: history.bootId,
  steps: history.clockSteps,
});

const fromWireHistory = ({
  stays = [],
  news = [],
  boot,
  steps,
}: WireHistory): SharedHistory & ClockIdentity => ({
  records: stays.flatMap((value) => parseMembershipRecord(value) ?? []),
  events: news.filter(isClusterEvent),
  bootId: boot,
  clockSteps: steps,
});

const toWireBlocker = (blocker: FailoverBlocker): WireFailoverBlocker => ({
  resources: blocker.resources,
  why: blocker.cause,
  command: blocker.command,
  device: blocker.fenceDevice,
  isMeant: blocker.isIntentional,
  isCauseUnknown: blocker.isCauseUnknown,
  isQuorumUnknown: blocker.isQuorumUnknown,
  mayPass: blocker.mayPass,
});

/**
 * Converts a failover blocker from the format of peer messages to the internal type. An
 * optional value of the wrong type is dropped, and does not invalidate the report.
 */
const fromWireBlocker = (blocker: WireFailoverBlocker): FailoverBlocker => ({
  resources: blocker.resources,
  cause: blocker.why,
  command: blocker.command,
  fenceDevice: isString(blocker.device) ? blocker.device : undefined,
  isIntentional: isBoolean(blocker.isMeant) ? blocker.isMeant : undefined,
  isCauseUnknown: blocker.isCauseUnknown === true || undefined,
  isQuorumUnknown: blocker.isQuorumUnknown === true || undefined,
  mayPass: blocker.mayPass === true || undefined,
});

const isWireBlocker: Validator = (value) => {
  const { resources, why, command } = Object(value);
  return isStringList(resources) && isString(why) && isString(command);
};

const isLinksByNodeId: Validator = (value) =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(value).every(
    ([nodeId, links]) => /^\d+$/.test(nodeId) && isListOf(Number.isInteger)(links),
  );

const PREDICTION_FIELDS: FieldValidators<WirePrediction> = {
  notReady: optional(isStringList),
  losses: optional(isListOf(isWireBlocker)),
};

const REPORT_FIELDS: FieldValidators<WireReport> = {
  ...PREDICTION_FIELDS,
  quorate: isBoolean,
  down: optional(isLinksByNodeId),
  boot: optional(isString),
  age: optional(Number.isFinite),
  hash: optional(Number.isInteger),
  knownHash: optional(Number.isInteger),
  version: optional(Number.isInteger),
  canWrite: optional(isBoolean),
  unread: optional(isStringList),
  links: optional(isWireLinkQualityReport),
  steps: optional(Number.isInteger),
  ahead: optional(
    (value) => value instanceof Object && Object.values(value).every(Number.isFinite),
  ),
  complete: optional(isString),
};

const HISTORY_FIELDS: FieldValidators<WireHistory> = {
  stays: optional(Array.isArray),
  news: optional(Array.isArray),
  boot: optional(isString),
  steps: optional(Number.isInteger),
};
