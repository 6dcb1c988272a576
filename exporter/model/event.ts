import { log } from '../util/log.ts';
import { formatList, pluralize } from '../util/text.ts';
import {
  isBoolean,
  isDurationMs,
  isListOf,
  isNumberList,
  isString,
  isStringList,
  isTimestampMs,
  type Validator,
} from '../util/validate.ts';
import {
  type Absence,
  type AbsenceEvidence,
  type AbsenceReason,
  explainAbsence,
  type NodeDepartureKind,
} from './absence.ts';
import type { Node } from './node.ts';
import { describeOperatorEvent } from './operator-event.ts';
import type { ObservedChange, ResourceManagerEvent } from './service.ts';

/**
 * One entry of the event history, shown in the log and on the status page. Events appear
 * unchanged in /api/v1/state, the history file and peer messages, so their keys and
 * `kind` values must not be renamed.
 */
export type ClusterEvent = (
  | ResourceManagerEvent
  | ObservedChange
  | CorosyncEvent
  | ExporterEvent
) & {
  /** When it happened, in milliseconds since the epoch. */
  readonly time: number;
  /** Identifies the event, whichever exporter reports it. See `getEventId`. */
  readonly id?: string | undefined;
  /** Boot ID of the node whose clock `time` refers to. */
  readonly clock?: string | undefined;
  /** The peer that observed the event, and the time of the event on that peer's clock. */
  readonly from?: (Node & { readonly time: number }) | undefined;
  /** For a departure, the number of the first ring without the node. For API clients. */
  readonly ring?: number | undefined;
  /** For a fencing, when it was seen, in terms that need no clock. */
  readonly seen?: RingTime | undefined;
  /** For a departure, the observations that explain it. */
  readonly evidence?: AbsenceEvidence | undefined;
};

/** A moment, as the ID of a Corosync ring, such as "12/1", and the time since it formed. */
export interface RingTime {
  readonly ring: string;
  readonly afterMs: number;
}

type CorosyncEvent =
  /** The local Corosync started to respond. */
  | { readonly kind: 'up' }
  /** The exporter can no longer reach Corosync. */
  | { readonly kind: 'down'; readonly problem: CorosyncUnreachableReason }
  /** Quorum was lost or gained. */
  | {
      readonly kind: 'quorum';
      readonly quorate: boolean;
      /** Resources on the nodes that lost quorum. Pacemaker stops them. */
      readonly resources?: readonly string[];
    }
  /** Nodes joined, or left with no evidence of a failure. */
  | (CleanShutdownEventField & {
      readonly kind: 'membership';
      readonly joined: readonly Node[];
      readonly left: readonly NodeWithBootId[];
      /** Resources that ran only on the node that left. */
      readonly resources?: readonly string[];
      /** When the node that left rejoined, if it has. */
      readonly until?: number | undefined;
    })
  /** A node left without a clean shutdown of Corosync. */
  | {
      readonly kind: 'loss';
      readonly node: NodeWithBootId;
      /** When the node rejoined, if it has. */
      readonly until?: number | undefined;
      /** The resources that ran only on the failed node. */
      readonly resources: readonly string[];
      /** The whole node crashed, not only Corosync: it came back with a new boot ID. */
      readonly died?: boolean | undefined;
      /**
       * For a node that crashed: the percentage of its last seconds in which tasks stalled
       * (Linux PSI), by the resource that they waited for.
       */
      readonly pressure?: Readonly<Record<string, number>> | undefined;
      /** When the failure first became known to any exporter. */
      readonly noticed?: number | undefined;
      /** For an isolated node, a sentence that explains the cause. */
      readonly why?: string | undefined;
    }
  /** knet links to `node`, and to `others` at about the same time, went down or up. */
  | {
      readonly kind: 'links';
      readonly node: Node;
      readonly others: readonly Node[];
      readonly numbers: readonly number[];
      readonly connected: boolean;
    }
  /** The quorum device started or stopped voting for this node. */
  | { readonly kind: 'device'; readonly votes: boolean }
  /** A scheduling delay: Corosync got no CPU time for this long. */
  | { readonly kind: 'pause'; readonly seconds: number };

/** Events about the exporter's own findings. Releases before 0.7.0 skip these kinds. */
type ExporterEvent =
  /** The alert of a check with `isRecordedInHistory` fired. `time` is its first failure. */
  | {
      readonly kind: 'alert';
      /** The ID of the check. */
      readonly check: string;
      /** Equal for all alerts of that check about the same object, on every node. */
      readonly key: string;
      readonly severity: 'critical' | 'warning';
      readonly summary: string;
      readonly cause?: string | undefined;
      /** How long the check failed. Undefined until it has passed again. */
      readonly durationMs?: number | undefined;
    }
  /** Resource events up to `time` were evicted: those of `resourceId`, or else of any. */
  | { readonly kind: 'evicted'; readonly resourceId?: string | undefined };

/** An event that records a period in which an alert was active. */
export type AlertPeriodEvent = Extract<ClusterEvent, { kind: 'alert' }>;

/**
 * The process that announced a node's shutdown before the node left. `corosync` proves
 * that Corosync was stopped on purpose. `exporter` means that the node's exporter left
 * the CPG group first.
 */
export type ShutdownAnnouncer = 'corosync' | 'exporter';

/**
 * The optional field of a `membership` event that marks it as a clean shutdown. Its key is
 * fixed by the stored and transmitted format of earlier releases.
 */
interface CleanShutdownEventField {
  readonly goodbye?: ShutdownAnnouncer;
}

/** Spread this into a `membership` event if Corosync was stopped cleanly. */
export const CLEAN_SHUTDOWN_MARKER: CleanShutdownEventField = { goodbye: 'corosync' };

/** Whether a `membership` event says that Corosync was stopped cleanly. */
export const hasCleanShutdownMarker = (event: CleanShutdownEventField): boolean =>
  event.goodbye === 'corosync';

/**
 * A node that left the cluster, with the ID of the boot that ended. `boot` is false if the
 * node did not reboot, and undefined if its boot ID is unknown.
 */
export type NodeWithBootId = Node & { readonly boot?: string | false | undefined };

/** An event in which one node left the cluster, cleanly or not. */
export type NodeDepartureEvent =
  | NodeFailureEvent
  | Extract<ClusterEvent, { kind: 'membership' }>;

/** An event in which a node left the cluster without a clean shutdown. */
export type NodeFailureEvent = Extract<ClusterEvent, { kind: 'loss' }>;

/** Whether the event says that a node left the cluster without a clean shutdown. */
export const isNodeFailure = (
  event: ClusterEvent | undefined,
): event is NodeFailureEvent => event?.kind === 'loss';

/** Whether the event says that exactly one node left the cluster, cleanly or not. */
export const isNodeDeparture = (event: ClusterEvent): event is NodeDepartureEvent =>
  isNodeFailure(event) ||
  (event.kind === 'membership' && event.left.length === 1 && event.joined.length === 0);

/** Returns the node that left the cluster in a departure event. */
export const getDepartedNode = (departure: NodeDepartureEvent): NodeWithBootId =>
  departure.kind === 'loss' ? departure.node : (departure.left[0] as NodeWithBootId);

/** Returns what the rings and boot IDs show about a departure, such as `shutDown`. */
export function getDepartureKind(departure: NodeDepartureEvent): NodeDepartureKind {
  if (departure.kind === 'membership')
    return hasCleanShutdownMarker(departure) ? 'shutDown' : 'left';
  if (departure.node.boot === false) return 'isolated';
  return departure.died ? 'crashed' : 'leftUnexpectedly';
}

/** Returns the absence that begins with a departure, for `explainAbsence`. */
export function getAbsence(departure: NodeDepartureEvent): Absence {
  const { id, name } = getDepartedNode(departure);
  return {
    ...departure.evidence,
    node: { id, name },
    time: departure.time,
    until: departure.until,
    kind: getDepartureKind(departure),
    pressure: departure.kind === 'loss' ? departure.pressure : undefined,
  };
}

/**
 * Rates an event from 0 (not worth reporting on its own) to 7 (a node crashed). From 2
 * upwards, the event is logged as a warning.
 */
export function getEventImportance(event: ClusterEvent): number {
  switch (event.kind) {
    case 'up':
    case 'evicted':
    case 'started':
    case 'promoted':
    case 'available':
      return 0;
    case 'demoted':
      return 1;
    case 'stopped':
      return 1.5;
    case 'operator':
      return event.action === 'reloadRefused' ? 2 : 1.75;
    case 'pause':
      return 2;
    case 'failed':
    case 'unavailable':
      return 3;
    case 'fenced':
    case 'fencingFailed':
      return 4;
    case 'duplicate':
      return 5;
    case 'down':
      // The operator may have stopped Corosync. If not, the peers report a node failure.
      return event.problem === 'stopped' ? 2 : 4;
    case 'quorum':
      if (event.quorate) return 1;
      return event.from ? 4 : 6;
    case 'membership':
      if (event.joined.length === 0) return event.evidence?.fencedBy ? 5 : 2.5;
      return event.left.length === 0 ? 1 : 2;
    case 'loss':
      return getDepartureKind(event) === 'crashed' ? 7 : 5;
    case 'links':
      return event.connected ? 0 : 2;
    case 'device':
      return event.votes ? 1 : 3;
    case 'note':
      return event.importance;
    case 'alert':
      return event.severity === 'critical' ? 4 : 3;
  }
}

/** Puts an event into words for the status page: a one-line title, and perhaps details. */
export const describeEvent = (
  event: ClusterEvent,
): readonly [title: string, detail: string | undefined] => [
  formatTitle(event),
  formatDetail(event),
];

function formatTitle(event: ClusterEvent): string {
  const { from } = event;
  switch (event.kind) {
    case 'up':
      return 'Corosync is responding';
    case 'down':
      return from
        ? `Corosync on ${from.name} was not responding`
        : COROSYNC_UNREACHABLE_DESCRIPTIONS[event.problem].title;
    case 'quorum':
      if (event.quorate) return 'Quorum gained';
      return from ? `${from.name} lost quorum` : 'Quorum lost';
    case 'membership': {
      const joined = `${formatNames(event.joined)} joined`;
      if (event.left.length === 0) return joined;
      const { phrase, pluralPhrase } = explainAbsence(getAbsence(event));
      const left = `${formatNames(event.left)} ${event.left.length > 1 ? pluralPhrase : phrase}`;
      return event.joined.length === 0 ? left : `${left}, ${joined}`;
    }
    case 'loss':
      return `${event.node.name} ${explainAbsence(getAbsence(event)).phrase}`;
    case 'links': {
      const nodes = formatNames([event.node, ...event.others]);
      return `${formatLinkNumbers(event.numbers)} to ${nodes} ${event.connected ? 'up' : 'down'}`;
    }
    case 'device':
      return `Quorum device ${event.votes ? 'started' : 'stopped'} voting`;
    case 'pause': {
      const subject = from ? `Corosync on ${from.name}` : 'Corosync';
      return `${subject} was not scheduled for ${event.seconds.toFixed(1)} s`;
    }
    case 'duplicate':
      return `${event.resource} ran on ${event.node} and ${event.other} at the same time`;
    case 'fenced':
      return `${event.by} fenced ${event.node}`;
    case 'fencingFailed':
      return `${event.by} could not fence ${event.node}`;
    case 'failed':
    case 'started':
    case 'promoted':
    case 'demoted':
    case 'stopped':
      return `${event.resource} ${event.kind} on ${event.node}`;
    case 'unavailable':
      return `${event.resource} was found to be down`;
    case 'available':
      return `${event.resource} is running again on ${event.node}`;
    case 'operator':
      return describeOperatorEvent(event);
    case 'note':
      return event.text;
    case 'alert':
      return event.summary;
    case 'evicted':
      return `Earlier events of ${event.resourceId ?? 'some resources'} were removed from the full history`;
  }
}

function formatDetail(event: ClusterEvent): string | undefined {
  if (event.kind === 'failed') return event.reason;
  if (event.kind === 'note') return event.detail;
  if (event.kind === 'alert') {
    const { check, durationMs, cause } = event;
    const duration =
      durationMs === undefined ? '' : ` for ${formatDuration(durationMs)}`;
    return `alert ${check}${duration}${cause ? `: ${cause}` : ''}`;
  }
  if (!isNodeDeparture(event)) return undefined;
  const absence = getAbsence(event);
  const { detail } = explainAbsence(absence);
  const { kind, time, until } = absence;
  if (kind !== 'isolated' || until === undefined) return detail;
  return `for ${formatDuration(until - time)}, without a reboot${detail ? `: ${detail}` : ''}`;
}

const formatNames = (nodes: readonly Node[]): string =>
  formatList(nodes.map(({ name }) => name));

/** Formats knet link numbers as "Link 0" or "Links 0 and 1". */
export const formatLinkNumbers = (numbers: readonly number[]): string =>
  `${pluralize('Link', numbers.length)} ${formatList(numbers.map(String))}`;

/** Formats a duration as "25 s", "3 min" or "5 h", rounded to one unit. */
export function formatDuration(milliseconds: number): string {
  const seconds = Math.round(milliseconds / 1000);
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7200
    ? `${Math.round(seconds / 60)} min`
    : `${Math.round(seconds / 3600)} h`;
}

/** The age from which the log line of an event says when the event happened. */
export const MIN_AGE_OF_PAST_EVENT_MS = 60_000;

/** Writes one log line for an event: a constant message, with the data in fields. */
export function logEvent(event: ClusterEvent): void {
  const [message, fields] = toLogEntry(event);
  // Without quorum, or with a frozen Corosync, this node will soon be fenced or reset
  // itself. A critical line makes journald flush its buffers before that.
  const expectsReset =
    !event.from &&
    ((event.kind === 'quorum' && !event.quorate) ||
      (event.kind === 'down' && event.problem === 'frozen'));
  const isResolved = event.kind === 'alert' && event.durationMs !== undefined;
  const level = getEventImportance(event) >= 2 && !isResolved ? 'warn' : 'info';
  const isPast = Date.now() - event.time >= MIN_AGE_OF_PAST_EVENT_MS;
  log[expectsReset ? 'critical' : level](message, {
    ...fields,
    reason: formatDetail(event),
    observer: event.from?.name,
    happened_at: isPast ? new Date(event.time).toISOString() : undefined,
  });
}

const DEPARTURE_LOG_MESSAGES: Readonly<Record<AbsenceReason, string>> = {
  approvedReboot: 'Node shut down',
  clusterStopped: 'Node shut down',
  shutDown: 'Node shut down',
  fencedAfterFailedStop: 'Node was fenced after a failed stop',
  fencedDuringShutdown: 'Node was fenced during its shutdown',
  isolatedAndFenced: 'Node was isolated and fenced',
  fenced: 'Node left after fencing',
  silentAndFenced: 'Node stopped responding and was fenced',
  watchdogReset: 'Node was probably reset by its watchdog',
  isolatedAndReset: 'Node was isolated and reset',
  crashed: 'Node crashed',
  isolated: 'Node was isolated',
  paused: 'Node was paused',
  corosyncExited: 'Node left because Corosync exited',
  leftUnexpectedly: 'Node left unexpectedly',
  left: 'Node left',
};

const getDepartureLogMessage = (departure: NodeDepartureEvent): string =>
  DEPARTURE_LOG_MESSAGES[explainAbsence(getAbsence(departure)).reason];

function toLogEntry(
  event: ClusterEvent,
): readonly [message: string, fields: Readonly<Record<string, string>>] {
  const joinNames = (nodes: readonly Node[]) => nodes.map(({ name }) => name).join();
  switch (event.kind) {
    case 'up':
    case 'device':
      return [formatTitle(event), {}];
    case 'down': {
      if (event.from) return ['Corosync was not responding on a peer', {}];
      const { title, command } = COROSYNC_UNREACHABLE_DESCRIPTIONS[event.problem];
      return [title, { run: command }];
    }
    case 'quorum':
      if (event.quorate) return ['Quorum gained', {}];
      return [event.from ? 'Peer lost quorum' : 'Quorum lost', {}];
    case 'membership': {
      const [left, joined] = [joinNames(event.left), joinNames(event.joined)];
      if (event.joined.length === 0 && event.left.length > 0)
        return [getDepartureLogMessage(event), { node: left }];
      return event.left.length === 0
        ? ['Node joined', { node: joined }]
        : ['Membership changed', { left, joined }];
    }
    case 'loss':
      return [getDepartureLogMessage(event), { node: event.node.name }];
    case 'links':
      return [
        event.connected ? 'Link up' : 'Link down',
        { node: joinNames([event.node, ...event.others]), link: event.numbers.join() },
      ];
    case 'pause':
      return ['Corosync was not scheduled', { seconds: event.seconds.toFixed(1) }];
    case 'duplicate':
      return [
        'Resource was active on two nodes',
        { resource: event.resource, node: event.node, other_node: event.other },
      ];
    case 'fenced':
      return ['Node fenced', { node: event.node, by: event.by }];
    case 'fencingFailed':
      return ['Fencing failed', { node: event.node, by: event.by }];
    case 'failed':
    case 'started':
    case 'promoted':
    case 'demoted':
    case 'stopped':
    case 'unavailable':
    case 'available':
      return [`Resource ${event.kind}`, { resource: event.resource, node: event.node }];
    case 'operator':
      return ['Operator action', { event: describeOperatorEvent(event) }];
    case 'note':
      return ['Cluster event', { node: event.node, event: event.text }];
    case 'alert':
      return [
        event.durationMs === undefined ? 'Alert is firing' : 'Alert resolved',
        { summary: event.summary },
      ];
    case 'evicted':
      return ['Old resource events were removed from the history', {}];
  }
}

type FieldValidators = Readonly<Record<string, Validator>>;

const optional =
  (isValid: Validator): Validator =>
  (value) =>
    value === undefined || isValid(value);

const hasFields = (value: unknown, fields: FieldValidators): boolean =>
  Object.entries(fields).every(([key, isValid]) => isValid(Object(value)[key]));

const isNode: Validator = (value) =>
  hasFields(value, { id: Number.isFinite, name: isString });
const isNodeList = isListOf(isNode);

const isOneOf = (...values: readonly unknown[]): Validator =>
  optional((value) => values.includes(value));

const EVIDENCE_FIELDS: FieldValidators = {
  ownRecord: isOneOf('isolated', 'paused', 'corosyncExited', 'missing'),
  failedLinks: optional(isNumberList),
  approvedUntil: optional(isTimestampMs),
  mode: isOneOf('standby', 'maintenance'),
  configuration: isOneOf('configChanged', 'reloadRefused'),
  journalBootId: optional(isString),
  fencedBy: optional(isString),
  failedStop: optional(isString),
};
const COMMON_FIELDS: FieldValidators = {
  time: isTimestampMs,
  id: optional(isString),
  clock: optional(isString),
  from: optional(
    (value) => isNode(value) && hasFields(value, { time: optional(isTimestampMs) }),
  ),
  until: optional(isTimestampMs),
  resource: optional(isString),
  resources: optional(isStringList),
  seen: optional((value) =>
    hasFields(value, { ring: isString, afterMs: isDurationMs }),
  ),
  evidence: optional((value) => hasFields(value, EVIDENCE_FIELDS)),
};
const RESOURCE_FIELDS: FieldValidators = {
  resource: isString,
  node: isString,
  call: optional(Number.isFinite),
  service: optional(isString),
};
const FENCING_FIELDS: FieldValidators = { by: isString, node: isString };

const FIELDS_BY_KIND: Readonly<Record<ClusterEvent['kind'], FieldValidators>> = {
  up: {},
  down: {
    problem: (value) =>
      typeof value === 'string' &&
      Object.hasOwn(COROSYNC_UNREACHABLE_DESCRIPTIONS, value),
  },
  quorum: { quorate: isBoolean },
  membership: { joined: isNodeList, left: isNodeList },
  loss: {
    node: isNode,
    died: optional(isBoolean),
    pressure: optional(
      (value) => value instanceof Object && isNumberList(Object.values(value)),
    ),
    noticed: optional(isTimestampMs),
    why: optional(isString),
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
  note: { text: isString, importance: Number.isFinite, detail: optional(isString) },
  alert: {
    check: isString,
    key: isString,
    severity: (value) => value === 'critical' || value === 'warning',
    summary: isString,
    cause: optional(isString),
    durationMs: optional(isDurationMs),
  },
  evicted: { resourceId: optional(isString) },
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
    hasFields(value, FIELDS_BY_KIND[kind])
  );
}

/**
 * Why the exporter cannot reach the local Corosync.
 *
 * - `stopped`: nothing accepts connections.
 * - `refused`: Corosync denies access to this user.
 * - `frozen`: a request timed out.
 * - `isolated`: Corosync's shared memory is not visible, as in a container.
 * - `full`: no shared memory is left.
 */
export type CorosyncUnreachableReason =
  | 'stopped'
  | 'refused'
  | 'frozen'
  | 'isolated'
  | 'full';

/** What the operator is shown when the exporter cannot reach Corosync. */
export interface CorosyncUnreachableDescription {
  readonly title: string;
  /** The cause and its impact. */
  readonly explanation: string;
  /** The command to run next. */
  readonly command: string;
  /** Only the exporter's access is affected, so Corosync itself may be healthy. */
  readonly corosyncMayBeHealthy: boolean;
}

/** Title, explanation and suggested command for each reason why Corosync is unreachable. */
export const COROSYNC_UNREACHABLE_DESCRIPTIONS: Readonly<
  Record<CorosyncUnreachableReason, CorosyncUnreachableDescription>
> = {
  stopped: {
    title: 'Cannot connect to Corosync',
    explanation: 'Corosync is stopped, so the node is not a cluster member',
    command: 'systemctl status corosync',
    corosyncMayBeHealthy: false,
  },
  refused: {
    title: 'Corosync denies access to the exporter',
    explanation:
      "Corosync denies access to the exporter's user. Corosync itself may be healthy",
    command: 'corosync-exporter doctor',
    corosyncMayBeHealthy: true,
  },
  frozen: {
    title: 'Corosync is not responding',
    explanation:
      'Corosync is frozen or gets no CPU time, so the node is not a cluster member',
    command: 'corosync-exporter doctor',
    corosyncMayBeHealthy: false,
  },
  isolated: {
    title: 'Cannot access the shared memory of Corosync',
    explanation:
      "the exporter cannot access Corosync's shared memory. Corosync itself may be healthy",
    command: 'corosync-exporter doctor   # in a container, use --ipc=host',
    corosyncMayBeHealthy: true,
  },
  full: {
    title: 'No shared memory is left to connect to Corosync',
    explanation:
      'no shared memory is left for the exporter. Corosync itself may be healthy',
    command: 'df -h /dev/shm',
    corosyncMayBeHealthy: true,
  },
};
