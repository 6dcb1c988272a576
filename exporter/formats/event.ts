// The format of an event. It is stored and sent as it is, so its rows only validate it.
// docs/development/formats/history-file.md describes the keys.

import type { AbsenceEvidence } from '../model/absence.ts';
import { COROSYNC_UNREACHABLE_DESCRIPTIONS } from '../model/corosync-unreachable.ts';
import type { ClusterEvent, RingTime } from '../model/event.ts';
import type { Node } from '../model/node.ts';
import { isString, isTimestampMs } from '../util/validate.ts';
import {
  BOOLEAN,
  type Codec,
  checked,
  DURATION_MS,
  INVALID,
  listOf,
  NUMBER,
  NUMBERS,
  oneOf,
  optional,
  type RowsWithoutKeys,
  recordOf,
  STRING,
  STRINGS,
  TIMESTAMP_MS,
  unchangedObjectOf,
} from './codec.ts';

/** An event of one kind, without the fields that all events have. */
type OwnFields<Kind, Event = ClusterEvent> = Event extends {
  readonly kind: infer Kinds;
}
  ? Kind extends Kinds
    ? Omit<Event, keyof ClusterEvent>
    : never
  : never;

const NODE_ROWS: RowsWithoutKeys<Node> = { id: NUMBER, name: STRING };
const NODE = unchangedObjectOf<Node>(NODE_ROWS);
const NODES = listOf(NODE);

const EVIDENCE = unchangedObjectOf<AbsenceEvidence>({
  ownRecord: optional(oneOf('isolated', 'paused', 'corosyncExited', 'missing')),
  equalPartition: optional(NODES),
  failedLinks: optional(NUMBERS),
  detectionMs: optional(DURATION_MS),
  restartedAt: optional(TIMESTAMP_MS),
  restartedAfterCrashAt: optional(TIMESTAMP_MS),
  ranUntil: optional(TIMESTAMP_MS),
  approvedUntil: optional(TIMESTAMP_MS),
  mode: optional(oneOf('standby', 'maintenance')),
  configuration: optional(oneOf('configChanged', 'reloadRefused')),
  journalBootId: optional(STRING),
  fencedBy: optional(STRING),
  failedStop: optional(STRING),
  failedResource: optional(STRING),
  requestedOn: optional(STRING),
  wasWatchdogDue: optional(BOOLEAN),
  wasShutdownRequested: optional(BOOLEAN),
  wasUnseen: optional(BOOLEAN),
  wasClusterStopped: optional(BOOLEAN),
  wasFencedLater: optional(BOOLEAN),
  wasTerminateSet: optional(BOOLEAN),
  wasRequestedByLibrary: optional(BOOLEAN),
  hasFencerRestarted: optional(BOOLEAN),
});

const COMMON_ROWS: RowsWithoutKeys<Omit<ClusterEvent, 'kind'>> = {
  time: TIMESTAMP_MS,
  id: optional(STRING),
  clock: optional(STRING),
  from: optional(
    unchangedObjectOf<Node & { readonly time: number }>({
      ...NODE_ROWS,
      time: checked((json) => json === undefined || isTimestampMs(json)),
    }),
  ),
  ring: optional(NUMBER),
  isLate: optional(BOOLEAN),
  foundBy: optional(STRING),
  clockEndedAt: optional(TIMESTAMP_MS),
  seen: optional(unchangedObjectOf<RingTime>({ ring: STRING, afterMs: DURATION_MS })),
  evidence: optional(EVIDENCE),
};

/** Code that handles any event reads these fields wherever they are present. */
const SHARED_ROWS = {
  until: optional(TIMESTAMP_MS),
  resource: optional(STRING),
  resources: optional(STRINGS),
};

const RESOURCE_ROWS = {
  resource: STRING,
  node: STRING,
  call: optional(NUMBER),
  service: optional(STRING),
};
const FENCING_ROWS = {
  by: STRING,
  node: STRING,
  requestedOn: optional(STRING),
  wasTerminateSet: optional(BOOLEAN),
  wasRequestedByLibrary: optional(BOOLEAN),
};

const ROWS_BY_KIND: {
  readonly [Kind in ClusterEvent['kind']]: RowsWithoutKeys<
    Omit<OwnFields<Kind>, 'until' | 'resources'>
  >;
} = {
  up: {},
  down: {
    problem: checked(
      (json) =>
        typeof json === 'string' &&
        json !== 'notReady' &&
        Object.hasOwn(COROSYNC_UNREACHABLE_DESCRIPTIONS, json),
    ),
  },
  quorum: { quorate: BOOLEAN },
  membership: {
    joined: NODES,
    left: NODES,
    goodbye: optional(oneOf('corosync', 'exporter')),
  },
  loss: {
    node: NODE,
    died: optional(BOOLEAN),
    pressure: optional(recordOf(NUMBER)),
    noticed: optional(TIMESTAMP_MS),
  },
  links: {
    node: NODE,
    others: NODES,
    numbers: NUMBERS,
    connected: BOOLEAN,
  },
  device: { votes: BOOLEAN },
  pause: { seconds: NUMBER },
  failed: {
    ...RESOURCE_ROWS,
    reason: STRING,
    task: optional(STRING),
    causesFencing: optional(BOOLEAN),
    durationMs: optional(DURATION_MS),
  },
  duplicate: { ...RESOURCE_ROWS, other: STRING },
  started: RESOURCE_ROWS,
  promoted: RESOURCE_ROWS,
  demoted: RESOURCE_ROWS,
  stopped: RESOURCE_ROWS,
  unavailable: RESOURCE_ROWS,
  available: RESOURCE_ROWS,
  operator: {
    // A later version may add actions.
    action: checked(isString),
    node: optional(STRING),
    value: optional(NUMBER),
  },
  fenced: FENCING_ROWS,
  fencingFailed: FENCING_ROWS,
  note: {
    // A note without a node is accepted, so that no stored one is lost.
    node: checked((json) => json === undefined || isString(json)),
    text: STRING,
    importance: NUMBER,
    detail: optional(STRING),
    ends: optional(STRING),
  },
  alert: {
    check: STRING,
    key: STRING,
    severity: oneOf('critical', 'warning'),
    summary: STRING,
    cause: optional(STRING),
    durationMs: optional(DURATION_MS),
  },
  evicted: { resourceId: optional(STRING), isGeneral: optional(BOOLEAN) },
};

const CODECS_BY_KIND: ReadonlyMap<unknown, Codec<object>> = new Map(
  Object.entries(ROWS_BY_KIND).map(([kind, rows]) => [
    kind,
    unchangedObjectOf<object>({ ...COMMON_ROWS, ...SHARED_ROWS, ...rows }),
  ]),
);

/** Whether a value is the `kind` of an event that this version knows. */
export const isKnownEventKind = (kind: unknown): kind is ClusterEvent['kind'] =>
  CODECS_BY_KIND.has(kind);

/**
 * An event in the history file or from a peer. It is valid only if this version knows its kind.
 * Later versions may add kinds and keys.
 */
export const EVENT: Codec<ClusterEvent> = {
  encode: (event) => event,
  decode(json) {
    const event = CODECS_BY_KIND.get(Object(json).kind)?.decode(json) ?? INVALID;
    return event === INVALID ? INVALID : markFailedStop(event as ClusterEvent);
  },
};

/** Events that were stored before format 3 have no `task`, but the reason has always begun with it. */
const markFailedStop = (event: ClusterEvent): ClusterEvent =>
  event.kind === 'failed' &&
  event.task === undefined &&
  event.reason.startsWith('stop:')
    ? { ...event, task: 'stop' }
    : event;
