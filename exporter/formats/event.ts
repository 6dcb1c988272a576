import type { AbsenceEvidence } from '../model/absence.ts';
import { COROSYNC_UNREACHABLE_DESCRIPTIONS } from '../model/corosync-unreachable.ts';
import type { ClusterEvent } from '../model/event.ts';
import {
  type FieldValidators,
  hasFields,
  isBoolean,
  isDurationMs,
  isListOf,
  isNumberList,
  isString,
  isStringList,
  isTimestampMs,
  optional,
  type Validator,
} from '../util/validate.ts';

/** An event of one kind, without the fields that all events have. */
type OwnFields<Kind, Event = ClusterEvent> = Event extends {
  readonly kind: infer Kinds;
}
  ? Kind extends Kinds
    ? Omit<Event, keyof ClusterEvent>
    : never
  : never;

const isNode: Validator = (value) =>
  hasFields(value, { id: Number.isFinite, name: isString });
const isNodeList = isListOf(isNode);

const isOneOf = (...values: readonly unknown[]): Validator =>
  optional((value) => values.includes(value));

const EVIDENCE_FIELDS: FieldValidators<AbsenceEvidence> = {
  ownRecord: isOneOf('isolated', 'paused', 'corosyncExited', 'missing'),
  equalPartition: optional(isNodeList),
  failedLinks: optional(isNumberList),
  detectionMs: optional(isDurationMs),
  restartedAt: optional(isTimestampMs),
  ranUntil: optional(isTimestampMs),
  approvedUntil: optional(isTimestampMs),
  mode: isOneOf('standby', 'maintenance'),
  configuration: isOneOf('configChanged', 'reloadRefused'),
  journalBootId: optional(isString),
  fencedBy: optional(isString),
  failedStop: optional(isString),
  failedResource: optional(isString),
  requestedOn: optional(isString),
  wasWatchdogDue: optional(isBoolean),
  wasShutdownRequested: optional(isBoolean),
  wasUnseen: optional(isBoolean),
  wasClusterStopped: optional(isBoolean),
  wasFencedLater: optional(isBoolean),
  wasTerminateSet: optional(isBoolean),
  wasRequestedByLibrary: optional(isBoolean),
  hasFencerRestarted: optional(isBoolean),
};
const COMMON_FIELDS: FieldValidators<Omit<ClusterEvent, 'kind'>> = {
  time: isTimestampMs,
  id: optional(isString),
  clock: optional(isString),
  from: optional(
    (value) => isNode(value) && hasFields(value, { time: optional(isTimestampMs) }),
  ),
  ring: optional(Number.isFinite),
  isLate: optional(isBoolean),
  foundBy: optional(isString),
  clockEndedAt: optional(isTimestampMs),
  seen: optional((value) =>
    hasFields(value, { ring: isString, afterMs: isDurationMs }),
  ),
  evidence: optional((value) => hasFields(value, EVIDENCE_FIELDS)),
};
/** Code that handles any event reads these fields wherever they are present. */
const SHARED_FIELDS: Readonly<Record<string, Validator>> = {
  until: optional(isTimestampMs),
  resource: optional(isString),
  resources: optional(isStringList),
};
const RESOURCE_FIELDS = {
  resource: isString,
  node: isString,
  call: optional(Number.isFinite),
  service: optional(isString),
};
const FENCING_FIELDS = {
  by: isString,
  node: isString,
  requestedOn: optional(isString),
  wasTerminateSet: optional(isBoolean),
  wasRequestedByLibrary: optional(isBoolean),
};

const FIELDS_BY_KIND: {
  readonly [Kind in ClusterEvent['kind']]: FieldValidators<
    Omit<OwnFields<Kind>, 'until' | 'resources'>
  >;
} = {
  up: {},
  down: {
    problem: (value) =>
      typeof value === 'string' &&
      value !== 'notReady' &&
      Object.hasOwn(COROSYNC_UNREACHABLE_DESCRIPTIONS, value),
  },
  quorum: { quorate: isBoolean },
  membership: {
    joined: isNodeList,
    left: isNodeList,
    goodbye: isOneOf('corosync', 'exporter'),
  },
  loss: {
    node: isNode,
    died: optional(isBoolean),
    pressure: optional(
      (value) => value instanceof Object && isNumberList(Object.values(value)),
    ),
    noticed: optional(isTimestampMs),
  },
  links: {
    node: isNode,
    others: isNodeList,
    numbers: isNumberList,
    connected: isBoolean,
  },
  device: { votes: isBoolean },
  pause: { seconds: Number.isFinite },
  failed: {
    ...RESOURCE_FIELDS,
    reason: isString,
    task: optional(isString),
    causesFencing: optional(isBoolean),
    durationMs: optional(isDurationMs),
  },
  duplicate: { ...RESOURCE_FIELDS, other: isString },
  started: RESOURCE_FIELDS,
  promoted: RESOURCE_FIELDS,
  demoted: RESOURCE_FIELDS,
  stopped: RESOURCE_FIELDS,
  unavailable: RESOURCE_FIELDS,
  available: RESOURCE_FIELDS,
  operator: {
    action: isString,
    node: optional(isString),
    value: optional(Number.isFinite),
  },
  fenced: FENCING_FIELDS,
  fencingFailed: FENCING_FIELDS,
  note: {
    node: optional(isString),
    text: isString,
    importance: Number.isFinite,
    detail: optional(isString),
    ends: optional(isString),
  },
  alert: {
    check: isString,
    key: isString,
    severity: (value) => value === 'critical' || value === 'warning',
    summary: isString,
    cause: optional(isString),
    durationMs: optional(isDurationMs),
  },
  evicted: { resourceId: optional(isString), isGeneral: optional(isBoolean) },
};

/** Whether a value is the `kind` of an event that this version knows. */
export const isKnownEventKind = (kind: unknown): kind is ClusterEvent['kind'] =>
  typeof kind === 'string' && Object.hasOwn(FIELDS_BY_KIND, kind);

/**
 * Whether a value from the history file or from a peer is a well-formed event of a kind
 * that this version knows. Later versions may add kinds and keys.
 */
export function isClusterEvent(value: unknown): value is ClusterEvent {
  const { kind } = Object(value);
  return (
    isKnownEventKind(kind) &&
    hasFields(value, COMMON_FIELDS) &&
    hasFields(value, SHARED_FIELDS) &&
    hasFields<object>(value, FIELDS_BY_KIND[kind])
  );
}
