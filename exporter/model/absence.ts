import { formatList, pluralize } from '../util/text.ts';
import type { Node } from './node.ts';

/** A period in which a node was not in the cluster, with all that is known about its start. */
export interface Absence extends AbsenceEvidence {
  readonly node: Node;
  /** When the node left, in milliseconds since the epoch. */
  readonly time: number;
  /** When it rejoined. Undefined while it is away. */
  readonly until?: number | undefined;
  readonly kind: NodeDepartureKind;
  /** The percentage of its last seconds in which tasks stalled, by what they waited for. */
  readonly pressure?: Readonly<Record<string, number>> | undefined;
}

/**
 * What the rings and boot IDs alone show about a departure.
 *
 * - `crashed`: it came back with a new boot ID, without a clean shutdown.
 * - `isolated`: the cluster continued without it, and it came back in the same boot.
 * - `leftUnexpectedly`: it announced no shutdown, and nothing shows that the machine failed.
 * - `shutDown`: Corosync was stopped cleanly, with or without the rest of the node.
 * - `left`: no quorate partition saw it leave, so it may or may not have failed.
 */
export type NodeDepartureKind =
  'crashed' | 'isolated' | 'leftUnexpectedly' | 'shutDown' | 'left';

/** Observations about an absence. Their keys and values are stored in the history file. */
export interface AbsenceEvidence {
  /**
   * What the node's own records show.
   *
   * - `isolated`: it ran on in a ring of its own.
   * - `paused`: its Corosync reported that it was not scheduled, or its uptime stood still.
   * - `corosyncExited`: its next ring was that of a new Corosync, in the same boot.
   * - `missing`: its exporter did not run meanwhile, or noticed the rings too late.
   */
  readonly ownRecord?: 'isolated' | 'paused' | 'corosyncExited' | 'missing' | undefined;
  /** The other side of a split, if both sides were equally large, and both kept quorum. */
  readonly equalPartition?: readonly Node[] | undefined;
  /** The token and consensus timeouts at that time: the node can have failed so much earlier. */
  readonly detectionMs?: number | undefined;
  /** When the records of an isolated node end, because it was then reset. */
  readonly ranUntil?: number | undefined;
  /** The links that the isolated node saw fail. */
  readonly failedLinks?: readonly number[] | undefined;
  /** Its records end when its armed watchdog was due, because it had no quorum. */
  readonly wasWatchdogDue?: boolean | undefined;
  /** The boot that ended, as `journalctl --boot` takes it. */
  readonly journalBootId?: string | undefined;
  /** It held the reboot lock, which expired at this time. */
  readonly approvedUntil?: number | undefined;
  /** Pacemaker had been asked to shut down there. */
  readonly wasShutdownRequested?: boolean | undefined;
  /** When its Corosync was first seen to run again, with or without quorum. */
  readonly restartedAt?: number | undefined;
  /** The same after a crash. The history counts a crashed node as absent until it rejoins. */
  readonly restartedAfterCrashAt?: number | undefined;
  /** No node that saw it leave has reported, so it can have left long before its `time`. */
  readonly wasUnseen?: boolean | undefined;
  /** No other node kept running. */
  readonly wasClusterStopped?: boolean | undefined;
  /** The mode in which the operator had put the node. */
  readonly mode?: 'standby' | 'maintenance' | undefined;
  /** What happened to corosync.conf at about that time. */
  readonly configuration?: 'configChanged' | 'reloadRefused' | undefined;
  /** The node that fenced it. */
  readonly fencedBy?: string | undefined;
  /** While the node was already away, an attempt to fence it failed, or an operator confirmed it. */
  readonly wasFencedLater?: boolean | undefined;
  /** The resource whose stop had failed there before the fencing. */
  readonly failedStop?: string | undefined;
  /** The resource whose operation with `on-fail=fence` had failed there. */
  readonly failedResource?: string | undefined;
  /** The node on which a program other than Pacemaker asked for the fencing. */
  readonly requestedOn?: string | undefined;
  /** The fencing was requested through the node attribute `terminate`. */
  readonly wasTerminateSet?: boolean | undefined;
  /** A program such as dlm_controld asked for the fencing, so no operator has planned it. */
  readonly wasRequestedByLibrary?: boolean | undefined;
  /** The node that executed the fencing had been absent too, as when a cluster starts without a node. */
  readonly hasFencerRestarted?: boolean | undefined;
}

/** Why a node was absent, as far as the evidence shows it. */
export type AbsenceReason = keyof typeof PHRASES;

/** The one explanation of an absence, which all outputs use. */
export interface AbsenceExplanation {
  readonly reason: AbsenceReason;
  /** Corosync stopped cleanly, and the node was not fenced. */
  readonly isPlanned: boolean;
  /** The phrase names only the fencing, which can end minutes after the node has left. */
  readonly namesOnlyFencing: boolean;
  /** Says what happened to `count` nodes, such as "node1 and node3 were fenced by node2". */
  readonly describe: (nodes: string, count?: number) => string;
  /** Further observations, as a clause without a final period. */
  readonly detail: string | undefined;
}

/** The words that differ between the phrases for one node and for several. */
interface PhraseWords extends Absence {
  readonly nodes: string;
  readonly count: number;
  readonly was: string;
  readonly its: string;
}

function describeFencing(words: PhraseWords): string {
  const { nodes, was, kind, fencedBy, wasFencedLater, wasUnseen } = words;
  if (!wasFencedLater) return `${nodes} ${was} fenced by ${fencedBy}`;
  const left =
    kind === 'shutDown' || kind === 'left' || wasUnseen ? 'left' : 'left unexpectedly';
  return `${nodes} ${left}, and ${was} fenced later by ${fencedBy}`;
}

const PHRASES = {
  approvedReboot: ({ nodes, was }) => `${nodes} ${was} shut down for a reboot`,
  clusterStopped: ({ nodes }) => `Corosync stopped on ${nodes}`,
  shutDown: ({ nodes }) => `Corosync stopped on ${nodes}`,
  fencedAfterFailedStop: (words) =>
    `${describeFencing(words)} after ${words.failedStop} did not stop`,
  fencedAfterFailure: (words) =>
    `${describeFencing(words)} after ${words.failedResource} failed there`,
  fencedOnRequest: (words) =>
    `${describeFencing(words)} after a request from ${words.requestedOn}`,
  terminated: (words) => `${describeFencing(words)} on request`,
  stoppedAndFenced: ({ nodes, was, fencedBy }) =>
    `Corosync stopped on ${nodes}, which ${was} fenced by ${fencedBy}`,
  isolatedAndFenced: ({ nodes, was, fencedBy }) =>
    `${nodes} ${was} isolated, then fenced by ${fencedBy}`,
  fenced: describeFencing,
  leftAndFenced: describeFencing,
  watchdogReset: ({ nodes, was, its }) =>
    `${nodes} ${was} probably reset by ${its} watchdog`,
  isolatedAndReset: ({ nodes, was }) =>
    `${nodes} ${was} isolated, then reset or lost power`,
  crashed: ({ nodes }) => `${nodes} probably crashed or lost power`,
  isolated: ({ nodes, was }) => `${nodes} ${was} isolated`,
  lostContact: ({ nodes, count, equalPartition = [] }) => {
    const sides = [nodes, formatList(equalPartition.map(({ name }) => name))].sort();
    return count + equalPartition.length === 2
      ? `${sides.join(' and ')} lost contact with each other`
      : sides.join(' lost contact with ');
  },
  paused: ({ nodes }) => `Corosync on ${nodes} was probably paused`,
  corosyncExited: ({ nodes }) => `${nodes} left because Corosync exited`,
  leftUnexpectedly: ({ nodes }) => `${nodes} left unexpectedly`,
  left: ({ nodes }) => `${nodes} left`,
} satisfies Record<string, (words: PhraseWords) => string>;

/** The reasons whose phrase does not say that the node left, unless it `wasFencedLater`. */
const FENCING_REASONS: ReadonlySet<AbsenceReason> = new Set([
  'fencedAfterFailedStop',
  'fencedAfterFailure',
  'fencedOnRequest',
  'terminated',
  'fenced',
]);

/** Explains why a node left the cluster. It says no more than the evidence shows. */
export function explainAbsence(absence: Absence): AbsenceExplanation {
  const reason = findReason(absence);
  const details = [
    describeObservation(reason, absence),
    ...listCircumstances(reason, absence),
  ];
  const describe = (nodes: string, count = 1): string =>
    PHRASES[reason]({
      ...absence,
      nodes,
      count,
      was: count > 1 ? 'were' : 'was',
      its: count > 1 ? 'their' : 'its',
    });
  return {
    reason,
    isPlanned: ['approvedReboot', 'clusterStopped', 'shutDown'].includes(reason),
    namesOnlyFencing: FENCING_REASONS.has(reason) && !absence.wasFencedLater,
    describe,
    detail: details.filter(Boolean).join('; ') || undefined,
  };
}

/** Lists the nodes on both sides if an absence was a mutual loss of contact, and else none. */
export const listNodesThatLostContact = (absence: Absence): readonly Node[] =>
  findReason(absence) === 'lostContact'
    ? [...(absence.equalPartition ?? []), absence.node]
    : [];

function findReason(absence: Absence): AbsenceReason {
  const { kind, ownRecord } = absence;
  if (absence.fencedBy !== undefined) {
    // A node without quorum stops its resources, so a failed stop can be a consequence.
    if (ownRecord === 'isolated') return 'isolatedAndFenced';
    if (absence.failedStop !== undefined) return 'fencedAfterFailedStop';
    if (absence.failedResource !== undefined) return 'fencedAfterFailure';
    if (absence.wasTerminateSet) return 'terminated';
    if (kind === 'shutDown') return 'stoppedAndFenced';
    // The times prove nothing: Corosync can miss a healthy node before the fence agent confirms.
    if (absence.requestedOn !== undefined) return 'fencedOnRequest';
    return absence.wasFencedLater ? 'leftAndFenced' : 'fenced';
  }
  if (kind === 'shutDown' || (kind === 'left' && absence.wasShutdownRequested)) {
    if (absence.wasClusterStopped) return 'clusterStopped';
    return absence.approvedUntil === undefined ? 'shutDown' : 'approvedReboot';
  }
  if (kind === 'crashed') {
    if (absence.wasWatchdogDue) return 'watchdogReset';
    return ownRecord === 'isolated' ? 'isolatedAndReset' : 'crashed';
  }
  if (kind !== 'isolated') return absence.wasUnseen ? 'left' : kind;
  if (ownRecord === 'paused' || ownRecord === 'corosyncExited') return ownRecord;
  if (absence.equalPartition) return 'lostContact';
  // Versions before 0.6.0 stored only their conclusion, without `ownRecord`.
  return ownRecord === 'missing' ? 'leftUnexpectedly' : 'isolated';
}

function describeObservation(
  reason: AbsenceReason,
  { approvedUntil = 0, failedLinks = [], pressure = {} }: Absence,
): string | undefined {
  const links =
    failedLinks.length > 0
      ? `${pluralize('link', failedLinks.length)} ${formatList(failedLinks.map(String))} failed`
      : undefined;
  switch (reason) {
    case 'approvedReboot':
      return `approved until ${formatClock(approvedUntil)}`;
    case 'clusterStopped':
      return 'the whole cluster was stopped';
    case 'fenced':
      return 'the reason is not recorded';
    case 'fencedAfterFailure':
      return 'the operation has on-fail=fence';
    case 'fencedOnRequest':
      return 'a program other than Pacemaker asked for it, such as stonith_admin';
    case 'terminated':
      return 'its node attribute terminate was set, for example by crmsh';
    case 'watchdogReset':
      return `after ${links ?? 'it lost quorum'}`;
    case 'isolated':
    case 'isolatedAndFenced':
    case 'isolatedAndReset':
      return `it could not reach the other nodes${links ? ` after ${links}` : ''}`;
    case 'lostContact':
      return `both sides kept running${links ? ` after ${links}` : ''}, and the fault can be on either side or between them`;
    case 'paused':
      return 'it seems not to have run, like a paused virtual machine';
    case 'corosyncExited':
      return 'Corosync was not shut down cleanly, and has been restarted';
    case 'crashed': {
      const stalls = Object.entries(pressure).map(
        ([resource, percent]) => `${percent} % of the time for ${resource}`,
      );
      const load = `. Possibly unrelated: tasks had waited ${formatList(stalls)}`;
      return `no fencing or shutdown is recorded${stalls.length > 0 ? load : ''}`;
    }
    default:
      return undefined;
  }
}

const formatClock = (time: number): string =>
  `${new Date(time).toISOString().slice(11, 16)} UTC`;

const CONFIGURATION_CLAUSES = {
  configChanged: 'corosync.conf was changed at about that time',
  reloadRefused: 'a reload of corosync.conf was refused at about that time',
};

const listCircumstances = (
  reason: AbsenceReason,
  { requestedOn, wasUnseen, ranUntil, mode, configuration }: Absence,
): (string | undefined)[] => [
  requestedOn !== undefined && reason !== 'fencedOnRequest'
    ? `the fencing was requested from ${requestedOn}`
    : undefined,
  wasUnseen
    ? 'at that time or earlier: the other nodes missed it after their boot'
    : undefined,
  ranUntil === undefined ? undefined : `its records end at ${formatClock(ranUntil)}`,
  mode && `while in ${mode}`,
  configuration && CONFIGURATION_CLAUSES[configuration],
];
