// Serializes membership records. The history file and peer messages share this format: see
// docs/development/formats/history-file.md.

import type {
  MembershipRecord,
  NodeDepartureObservation,
} from '../model/membership-record.ts';
import {
  isBoolean,
  isDurationMs,
  isNumberList,
  isStringList,
  isTimestampMs,
} from '../util/validate.ts';

/** One node's record of one Corosync ring, with the keys under which it is stored and sent. */
export interface SerializedMembershipRecord {
  /** The ring's sequence number. Each change of quorum within the ring adds 1/64. */
  readonly ring: number;
  /** The node ID of the ring's representative. */
  readonly former: number;
  readonly members: readonly number[];
  readonly quorate: boolean;
  /** The ID of the node that recorded the ring. */
  readonly by: number;
  /** The kernel boot ID of the node that recorded the ring. */
  readonly boot: string;
  /** The whole boot ID, in the first record of a boot. */
  readonly journal?: string | undefined;
  /** When the ring formed, in milliseconds since the epoch on that node's clock. */
  readonly from: number;
  /**
   * How long the node was in the ring: the milliseconds from `from` to its last update of
   * this record, on a monotonic clock.
   */
  readonly lasted: number;
  /**
   * How often the start time in `from` has been adjusted because the node's wall clock was
   * corrected.
   */
  readonly corrected?: number | undefined;
  /** The ring had formed before the exporter connected. */
  readonly late?: boolean | undefined;
  /** Corosync was restarted before this ring. */
  readonly restarted?: boolean | undefined;
  /** The exporter was stopped cleanly during this ring. */
  readonly ended?: boolean | undefined;
  /** Corosync was stopped cleanly during this ring. */
  readonly stopped?: boolean | undefined;
  /** Without quorum: the timeout of the node's armed watchdog, in seconds. */
  readonly watchdog?: number | undefined;
  /** The token timeout plus the consensus timeout, in milliseconds. */
  readonly detection?: number | undefined;
  /** The members of the previous ring that are not in this one, by node ID. */
  readonly left?: Readonly<Record<number, SerializedNodeDeparture>> | undefined;
  /** The services that ran only on the recording node. */
  readonly services?: readonly string[] | undefined;
  /**
   * The percentage of time in which tasks stalled on the recording node (Linux PSI), by the
   * resource that they waited for, at the last periodic update of this record.
   */
  readonly pressure?: Readonly<Record<string, number>> | undefined;
  // The remaining keys are stored, but not sent to peers.
  readonly names?: Readonly<Record<number, string>> | undefined;
  readonly uptime?: number | undefined;
  readonly stops?: number | undefined;
}

/** How a node left a ring, with the keys under which it is stored and sent. */
interface SerializedNodeDeparture {
  /** Which program announced a clean shutdown, if any. */
  readonly goodbye?: 'corosync' | 'exporter' | undefined;
  /** If the node held the reboot lock: for how many more milliseconds. */
  readonly approved?: number | undefined;
  /** The services that ran only on the node that left. */
  readonly services?: readonly string[] | undefined;
}

/** Converts a membership record to the form that is stored and sent to peers. */
export function serializeMembershipRecord(
  record: MembershipRecord,
): SerializedMembershipRecord {
  return {
    ring: record.position,
    former: record.representative,
    members: record.members,
    quorate: record.quorate,
    by: record.nodeId,
    boot: record.bootId,
    journal: record.journalBootId,
    from: record.startedAt,
    lasted: record.durationMs,
    corrected: record.clockCorrections,
    late: record.startMissed,
    restarted: record.corosyncRestarted,
    left: mapValues(record.departures, (departure) => ({
      goodbye: departure.shutdownSignal,
      approved: departure.approvedForMs,
      services: departure.services,
    })),
    services: record.services,
    pressure: record.pressure,
    names: record.memberNames,
    uptime: record.startUptimeSeconds,
    stops: record.shutdownCount,
    ended: record.exitedForShutdown,
    stopped: record.corosyncStopped,
    watchdog: record.watchdogSeconds,
    detection: record.detectionMs,
  };
}

/** Reads a stored or received membership record. Returns undefined if it is malformed. */
export function parseMembershipRecord(value: unknown): MembershipRecord | undefined {
  if (!isSerializedRecord(value)) return undefined;
  return {
    position: value.ring,
    representative: value.former,
    members: value.members,
    memberNames: value.names,
    quorate: value.quorate,
    nodeId: value.by,
    bootId: value.boot,
    journalBootId: value.journal,
    startedAt: value.from,
    durationMs: value.lasted,
    clockCorrections: value.corrected,
    startMissed: value.late,
    corosyncRestarted: value.restarted,
    exitedForShutdown: value.ended,
    corosyncStopped: value.stopped,
    watchdogSeconds: value.watchdog,
    detectionMs: value.detection,
    departures: mapValues(
      value.left,
      (departure): NodeDepartureObservation => ({
        shutdownSignal: departure.goodbye,
        approvedForMs: departure.approved,
        services: departure.services,
      }),
    ),
    services: value.services,
    pressure: value.pressure,
    startUptimeSeconds: value.uptime,
    shutdownCount: value.stops,
  };
}

function isSerializedRecord(value: unknown): value is SerializedMembershipRecord {
  const record = Object(value);
  const {
    ring,
    former,
    by,
    corrected = 0,
    watchdog = 0,
    detection = 0,
    uptime = 0,
    stops = 0,
    names = {},
  } = record;
  const pressure = Object.values(Object(record.pressure));
  const departures = Object.values(Object(record.left)).map(Object);
  return (
    isNumberList([ring, former, by, corrected, watchdog, uptime, stops, ...pressure]) &&
    names instanceof Object &&
    isStringList(Object.values(names)) &&
    departures.every(({ approved = 0 }) => isDurationMs(approved)) &&
    isTimestampMs(record.from) &&
    isDurationMs(record.lasted) &&
    isDurationMs(detection) &&
    record.pressure !== null &&
    isNumberList(record.members) &&
    isStringList([record.boot, record.journal ?? '']) &&
    isBoolean(record.quorate) &&
    [record, ...departures].every(({ services = [] }) => isStringList(services))
  );
}

function mapValues<From, To>(
  byNodeId: Readonly<Record<number, From>> | undefined,
  convert: (value: From) => To,
): Record<number, To> | undefined {
  if (!byNodeId) return undefined;
  return Object.fromEntries(
    Object.entries(byNodeId).map(([id, value]) => [id, convert(Object(value))]),
  );
}
