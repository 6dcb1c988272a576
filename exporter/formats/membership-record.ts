// Serializes membership records with the keys that version 0.6.0 released. The history file
// and peer messages share this format: see docs/formats/history-file.md.

import type {
  MembershipRecord,
  NodeDepartureObservation,
} from '../history/membership-record.ts';
import {
  isWireMembershipRecord,
  type WireMembershipRecord,
} from '../model/history-sync.ts';
import { isNumberList, isStringList } from '../util/validate.ts';

/**
 * A node's record of one Corosync membership, in the JSON form of the history file. It has
 * the keys that are sent to peers, plus the local-only `names`, `uptime` and `stops`.
 */
export interface SerializedMembershipRecord extends WireMembershipRecord {
  readonly names?: Readonly<Record<number, string>> | undefined;
  readonly uptime?: number | undefined;
  readonly stops?: number | undefined;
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
  const { uptime = 0, stops = 0, names = {} } = Object(value);
  return (
    isWireMembershipRecord(value) &&
    isNumberList([uptime, stops]) &&
    names instanceof Object &&
    isStringList(Object.values(names))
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
