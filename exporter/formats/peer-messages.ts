// The messages that exporters send to each other, with the keys that were released.
// docs/formats/peer-messages.md describes them.

import { createHash } from 'node:crypto';
import { isClusterEvent } from '../model/event-validation.ts';
import {
  isWireMembershipRecord,
  type ReceivedPeerHistory,
  type WirePeerHistory,
} from '../model/history-sync.ts';
import type { NodeReportSharedWithPeers, PeerCapabilities } from '../model/peers.ts';
import type { FailoverBlocker } from '../model/service.ts';
import {
  isBoolean,
  isListOf,
  isString,
  isStringList,
  parseJsonObject,
  type Validator,
} from '../util/validate.ts';
import {
  decodeLinkQualityReport,
  encodeLinkQualityReport,
  isWireLinkQualityReport,
  type WireLinkQualityReport,
} from './link-quality.ts';

/** The size limit of a peer report, in bytes. Exporters ignore larger messages. */
export const MAX_PEER_REPORT_BYTES = 16_384;

const DETAILS_ID_LENGTH = 16;
const DETAILS_ID_SUFFIX = /,"complete":"(\w+)"}$/;
const PREDICTION_PREFIX = '{"prediction":';
const HISTORY_PREFIX = '{"history":';
const SEND_TIME_SUFFIX = /,"clock":(\d+)}$/;
/**
 * The text with which every message of the reboot lock starts. Version 0.6.0 ignores a lock
 * message that starts differently.
 */
const LOCK_MESSAGE_PREFIX = '{"question":';

/** A peer report as it is sent. `NodeReportSharedWithPeers` documents the meaning of the values. */
interface WireReport extends WirePeerHistory {
  readonly quorate: boolean;
  readonly down?: Readonly<Record<number, readonly number[]>> | undefined;
  readonly notReady?: readonly string[] | undefined;
  readonly losses?: readonly WireFailoverBlocker[] | undefined;
  readonly age?: number | undefined;
  readonly hash?: number | undefined;
  readonly knownHash?: number | undefined;
  readonly canWrite?: boolean | undefined;
  readonly unread?: readonly string[] | undefined;
  readonly dryRun?: boolean | undefined;
  readonly links?: WireLinkQualityReport | undefined;
  readonly paced?: boolean | undefined;
  readonly steps?: number | undefined;
  readonly ahead?: Readonly<Record<number, number>> | undefined;
}

interface WireFailoverBlocker {
  readonly resources: readonly string[];
  readonly why: string;
  readonly command: string;
  readonly device?: string | undefined;
  readonly isMeant?: boolean | undefined;
  readonly isCauseUnknown?: boolean | undefined;
}

/** The part of a peer report that says which of the node's resources could not fail over. */
export type ReportedPrediction = Pick<
  NodeReportSharedWithPeers,
  'blockedResources' | 'failoverBlockers'
>;

/**
 * A request, reply or release that exporters send each other to agree on the cluster-wide
 * reboot lock. They have sent these since version 0.6.0.
 */
export type RebootLockMessage =
  /** Asks every exporter whether a node may reboot. */
  | { readonly kind: 'request'; readonly requestId: string; readonly nodeId: number }
  /** One exporter's answer. Without `refusal`, it approves the request. */
  | {
      readonly kind: 'reply';
      readonly requestId: string;
      readonly refusal: string | undefined;
      /**
       * In a refusal: retrying the reboot request later will not help. Version 0.6.0 ignores
       * this field, and never sends it.
       */
      readonly permanent?: boolean | undefined;
    }
  /** Withdraws a request that was denied, so that another node can take the lock. */
  | { readonly kind: 'release'; readonly requestId: string };

type WireLockMessage =
  | { readonly question: string; readonly reboot: number }
  | { readonly question: string; readonly reason: string; readonly permanent?: true }
  | { readonly question: string; readonly over: true };

/** Encodes a peer report as JSON. `detailsId` refers to a prediction that is sent apart. */
export const encodePeerReport = (
  report: NodeReportSharedWithPeers,
  detailsId?: string,
): string =>
  JSON.stringify({ ...toWireReport(report), clock: undefined, complete: detailsId });

/** Returns the ID by which a peer report refers to the JSON of a message that completes it. */
export const computeDetailsId = (json: string): string =>
  createHash('sha256').update(json).digest('hex').slice(0, DETAILS_ID_LENGTH);

/** Returns the ID of the message that completes a peer report, if it has one. */
export const findDetailsId = (reportJson: string): string | undefined =>
  DETAILS_ID_SUFFIX.exec(reportJson.slice(-64))?.[1];

/** Encodes the failover prediction of a report as a message of its own. */
export const encodePredictionMessage = (prediction: ReportedPrediction): string =>
  JSON.stringify({
    prediction: {
      notReady: prediction.blockedResources,
      losses: prediction.failoverBlockers?.map(toWireBlocker),
    },
  });

/** Decodes and validates a failover prediction. Returns undefined for any other text. */
export function decodePredictionMessage(text: string): ReportedPrediction | undefined {
  if (!text.startsWith(PREDICTION_PREFIX)) return undefined;
  const part = decodeReportPart(parseJsonObject(text).prediction);
  return (
    part && {
      blockedResources: part.blockedResources,
      failoverBlockers: part.failoverBlockers,
    }
  );
}

/** Encodes events and membership records as a message of their own. */
export const encodeHistoryMessage = (history: ReceivedPeerHistory): string => {
  const { stays, news, boot, clockSteps: steps } = history;
  return JSON.stringify({ history: { stays, news, boot, steps } });
};

/** Decodes and validates a history message. Returns undefined for any other text. */
export function decodeHistoryMessage(text: string): ReceivedPeerHistory | undefined {
  if (!text.startsWith(HISTORY_PREFIX)) return undefined;
  const part = decodeReportPart(parseJsonObject(text).history);
  if (part === undefined) return undefined;
  const { stays = [], news, boot, clockSteps } = part;
  return { stays, news, boot, clockSteps };
}

/** Validates an object that has some keys of a peer report. */
const decodeReportPart = (part: unknown): NodeReportSharedWithPeers | undefined =>
  fromWireReport({ ...Object(part), quorate: false });

/**
 * Decodes and validates a peer report. Returns undefined for any other text, since every
 * process that Corosync admits can write to the group. Unknown keys and unknown kinds of
 * events are skipped, because a later version may send them.
 */
export const decodePeerReport = (text: string): NodeReportSharedWithPeers | undefined =>
  fromWireReport(parseJsonObject(text));

function fromWireReport(message: unknown): NodeReportSharedWithPeers | undefined {
  if (!isWireReport(message)) return undefined;
  return {
    quorate: message.quorate,
    downLinks: message.down,
    blockedResources: message.notReady,
    failoverBlockers: message.losses?.map(fromWireBlocker),
    uptimeAtJoinSeconds: message.age,
    configHash: message.hash,
    knownKeysHash: message.knownHash,
    isStateDirWritable: message.canWrite,
    pendingChanges: message.unread,
    clockSteps: message.steps,
    clockLeads: message.ahead,
    linkQuality: message.links && decodeLinkQualityReport(message.links),
    news: message.news?.filter(isClusterEvent),
    stays: message.stays?.filter(isWireMembershipRecord),
    clock: message.clock,
    boot: message.boot,
    ...decodeCapabilities(message),
  };
}

/** A report has no version. Each capability is inferred from a key of the same release. */
const decodeCapabilities = ({
  stays,
  dryRun,
  paced,
}: WireReport): Required<PeerCapabilities> => ({
  keepsMembershipRecords: stays && true,
  answersLockRequests: stays && true,
  answersDryRun: dryRun,
  checksCeph: dryRun,
  provesReboots: paced,
  isPaced: paced,
});

/** Adds the sender's wall clock to an encoded report or history message, as its last key. */
export const appendSendTimeToReport = (text: string, nowMs: number): string =>
  `${text.slice(0, -1)},"clock":${nowMs}}`;

/**
 * Splits a received peer report into its JSON text and the send time that
 * `appendSendTimeToReport()` added. Most reports differ from the previous one only in that
 * time, so a receiver can compare `content` instead of decoding the report again.
 */
export function splitSendTimeFromReport(text: string): {
  readonly content: string;
  readonly sentAtMs: number | undefined;
} {
  const match = SEND_TIME_SUFFIX.exec(text);
  return match
    ? { content: `${text.slice(0, match.index)}}`, sentAtMs: Number(match[1]) }
    : { content: text, sentAtMs: undefined };
}

/** Encodes a message of the reboot lock as JSON. */
export const encodeRebootLockMessage = (message: RebootLockMessage): string =>
  JSON.stringify(toWireLockMessage(message));

/**
 * Decodes and validates a message of the reboot lock. Returns undefined for any other text,
 * since every process that Corosync admits can write to the group.
 */
export function decodeRebootLockMessage(text: string): RebootLockMessage | undefined {
  if (!text.startsWith(LOCK_MESSAGE_PREFIX)) return undefined;
  const {
    question: requestId,
    reboot,
    reason,
    permanent,
    over,
  } = parseJsonObject(text);
  if (typeof requestId !== 'string') return undefined;
  if (typeof reboot === 'number' && Number.isInteger(reboot))
    return { kind: 'request', requestId, nodeId: reboot };
  if (typeof reason === 'string')
    return {
      kind: 'reply',
      requestId,
      refusal: reason || undefined,
      ...(permanent === true && { permanent }),
    };
  return over === true ? { kind: 'release', requestId } : undefined;
}

function toWireLockMessage(message: RebootLockMessage): WireLockMessage {
  const question = message.requestId;
  switch (message.kind) {
    case 'request':
      return { question, reboot: message.nodeId };
    case 'reply':
      return {
        question,
        reason: message.refusal ?? '',
        ...(message.permanent && { permanent: true }),
      };
    case 'release':
      return { question, over: true };
  }
}

/** Converts a peer report to the keys with which it is sent. */
export const toWireReport = (report: NodeReportSharedWithPeers): WireReport => ({
  quorate: report.quorate,
  down: report.downLinks,
  notReady: report.blockedResources,
  losses: report.failoverBlockers?.map(toWireBlocker),
  news: report.news,
  // Peers recognize an exporter that has the reboot lock by its list of membership records.
  stays: report.stays ?? (report.answersLockRequests ? [] : undefined),
  boot: report.boot,
  age: report.uptimeAtJoinSeconds,
  hash: report.configHash,
  knownHash: report.knownKeysHash,
  canWrite: report.isStateDirWritable,
  unread: report.pendingChanges,
  dryRun: report.answersDryRun,
  links: report.linkQuality && encodeLinkQualityReport(report.linkQuality),
  paced: report.isPaced,
  steps: report.clockSteps,
  ahead: report.clockLeads,
  clock: report.clock,
});

const toWireBlocker = (blocker: FailoverBlocker): WireFailoverBlocker => ({
  resources: blocker.resources,
  why: blocker.cause,
  command: blocker.command,
  device: blocker.fenceDevice,
  isMeant: blocker.isIntentional,
  isCauseUnknown: blocker.isCauseUnknown,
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

/**
 * The validator for each key of a received peer report. The elements of `news` (events) and
 * `stays` (membership records) are validated one by one afterwards.
 */
const REPORT_VALIDATORS: Readonly<Record<keyof WireReport, Validator>> = {
  quorate: isBoolean,
  down: isLinksByNodeId,
  notReady: isStringList,
  losses: isListOf(isWireBlocker),
  age: Number.isFinite,
  hash: Number.isInteger,
  knownHash: Number.isInteger,
  canWrite: isBoolean,
  unread: isStringList,
  dryRun: isBoolean,
  links: isWireLinkQualityReport,
  paced: isBoolean,
  steps: Number.isInteger,
  ahead: (value) =>
    value instanceof Object && Object.values(value).every(Number.isFinite),
  news: Array.isArray,
  stays: Array.isArray,
  clock: Number.isFinite,
  boot: isString,
};

function isWireReport(value: unknown): value is WireReport {
  const message = Object(value);
  return (
    message.quorate !== undefined &&
    Object.entries(REPORT_VALIDATORS).every(
      ([key, isValid]) => message[key] === undefined || isValid(message[key]),
    )
  );
}
