// The format of a membership record. The history file and peer messages share it: see
// docs/development/formats/history-file.md.

import type {
  MembershipRecord,
  NodeDepartureObservation,
} from '../model/membership-record.ts';
import {
  BOOLEAN,
  type Codec,
  checked,
  DURATION_MS,
  NUMBER,
  NUMBERS,
  objectOf,
  optional,
  recordOf,
  STRING,
  STRINGS,
  TIMESTAMP_MS,
} from './codec.ts';

/** Declares a marker that is read as it is, so that a wrong value does not invalidate its record. */
const unchecked = <Value>(): Codec<Value> => checked(() => true);

const DEPARTURE = objectOf<NodeDepartureObservation>({
  shutdownSignal: ['goodbye', unchecked()],
  approvedForMs: ['approved', optional(DURATION_MS)],
  services: optional(STRINGS),
});

/** One node's record of one Corosync ring, as it is stored and sent. */
export const MEMBERSHIP_RECORD: Codec<MembershipRecord> = objectOf<MembershipRecord>({
  // Each change of quorum within the ring adds 1/64.
  position: ['ring', NUMBER],
  representative: ['former', NUMBER],
  members: NUMBERS,
  quorate: BOOLEAN,
  nodeId: ['by', NUMBER],
  bootId: ['boot', STRING],
  journalBootId: ['journal', optional(STRING)],
  startedAt: ['from', TIMESTAMP_MS],
  durationMs: ['lasted', DURATION_MS],
  clockCorrections: ['corrected', optional(NUMBER)],
  startMissed: ['late', unchecked()],
  corosyncRestarted: ['restarted', unchecked()],
  departures: ['left', optional(recordOf(DEPARTURE))],
  services: optional(STRINGS),
  pressure: optional(recordOf(NUMBER)),
  // The next three keys are stored, but not sent to peers.
  memberNames: ['names', optional(recordOf(STRING))],
  startUptimeSeconds: ['uptime', optional(NUMBER)],
  shutdownCount: ['stops', optional(NUMBER)],
  exitedForShutdown: ['ended', unchecked()],
  corosyncStopped: ['stopped', unchecked()],
  watchdogSeconds: ['watchdog', optional(NUMBER)],
  // The token timeout plus the consensus timeout.
  detectionMs: ['detection', optional(DURATION_MS)],
});
