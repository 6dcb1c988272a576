// Serializes membership records with the keys that version 0.6.0 released. The history file
// and peer messages share this format: see docs/formats/history-file.md.

import type { ShutdownSignal } from '../model/event.ts';
import { isBoolean, isNumberList, isString, isStringList } from '../util/validate.ts';
import type { MembershipRecord } from './membership-record.ts';

/** A `MembershipRecord` as it is stored and sent. `serializeRecord` shows what each key is. */
export interface SerializedRecord {
  readonly ring: number;
  readonly former: number;
  readonly members: readonly number[];
  readonly quorate: boolean;
  readonly by: number;
  readonly boot: string;
  readonly from: number;
  readonly lasted: number;
  readonly corrected?: number | undefined;
  readonly late?: boolean | undefined;
  readonly restarted?: boolean | undefined;
  readonly ended?: boolean | undefined;
  readonly left?: Readonly<Record<number, SerializedDeparture>> | undefined;
  readonly services?: readonly string[] | undefined;
  readonly pressure?: Readonly<Record<string, number>> | undefined;
  readonly uptime?: number | undefined;
  readonly stops?: number | undefined;
}

interface SerializedDeparture {
  readonly goodbye?: ShutdownSignal | undefined;
  readonly services?: readonly string[] | undefined;
}

/** Converts a membership record to the form that is stored and sent to peers. */
export function serializeRecord(record: MembershipRecord): SerializedRecord {
  return {
    ring: record.position,
    former: record.representative,
    members: record.members,
    quorate: record.quorate,
    by: record.nodeId,
    boot: record.bootId,
    from: record.startedAt,
    lasted: record.durationMs,
    corrected: record.clockCorrections,
    late: record.startMissed,
    restarted: record.corosyncRestarted,
    left: mapValues(record.departures, (departure) => ({
      goodbye: departure.goodbye,
      services: departure.services,
    })),
    services: record.services,
    pressure: record.pressure,
    uptime: record.startUptimeSeconds,
    stops: record.shutdownCount,
    ended: record.ended,
  };
}

/** Reads a stored or received membership record. Returns undefined if it is malformed. */
export function parseRecord(value: unknown): MembershipRecord | undefined {
  if (!isSerializedRecord(value)) return undefined;
  return {
    position: value.ring,
    representative: value.former,
    members: value.members,
    quorate: value.quorate,
    nodeId: value.by,
    bootId: value.boot,
    startedAt: value.from,
    durationMs: value.lasted,
    clockCorrections: value.corrected,
    startMissed: value.late,
    corosyncRestarted: value.restarted,
    ended: value.ended,
    departures: mapValues(value.left, (departure) => ({
      goodbye: departure.goodbye,
      services: departure.services,
    })),
    services: value.services,
    pressure: value.pressure,
    startUptimeSeconds: value.uptime,
    shutdownCount: value.stops,
  };
}

/** Whether a value from the history file or a peer is a well-formed membership record. */
export function isSerializedRecord(value: unknown): value is SerializedRecord {
  const record = Object(value);
  const departures = Object.values(Object(record.left));
  return (
    isNumberList([record.ring, record.former, record.by, record.from, record.lasted]) &&
    isNumberList(Object.values(Object(record.pressure))) &&
    isNumberList(record.members) &&
    isString(record.boot) &&
    isBoolean(record.quorate) &&
    departures.every((departure) => departure !== null) &&
    [record, ...departures].every(({ services = [] }) => isStringList(services))
  );
}

function mapValues<From, To>(
  byNodeId: Readonly<Record<number, From>> | undefined,
  convert: (value: From) => To,
): Record<number, To> | undefined {
  if (!byNodeId) return undefined;
  return Object.fromEntries(
    Object.entries(byNodeId).map(([id, value]) => [id, convert(value)]),
  );
}
