// Reads what is specific to format 1 of the history file, written by versions 0.4 and 0.5.

import type { MembershipRecord } from '../model/membership-record.ts';
import { decodeIfValid } from './codec.ts';
import { MEMBERSHIP_RECORD } from './membership-record.ts';

/**
 * Converts the last heartbeat line of a history file in format 1, which has no membership
 * records, into a record of ring 0 with the node as its only member. A crash just before the
 * upgrade is thus still detected. Returns undefined if there is no heartbeat, or if the node
 * has not rebooted since.
 */
export function convertV1HeartbeatToMembershipRecord(
  lines: readonly Readonly<Record<string, unknown>>[],
  bootId: string,
): MembershipRecord | undefined {
  const findLast = (key: string) => lines.findLast((line) => line[key]) ?? {};
  const bootLine = findLast('boot');
  // Version 0.4.0 wrote the full boot ID.
  const lastBootId = `${bootLine.boot}`.slice(0, 8);
  if (lastBootId === bootId) return undefined;
  const { alive, node, resources, pressure } = findLast('alive');
  const nodeId = Object(node).id;
  return decodeIfValid(MEMBERSHIP_RECORD, {
    ring: 0,
    former: nodeId,
    members: [nodeId],
    quorate: false,
    late: true,
    by: nodeId,
    boot: lastBootId,
    from: alive,
    lasted: 0,
    uptime: 0,
    services: resources,
    pressure,
    ended: lines.indexOf(findLast('end')) > lines.indexOf(bootLine),
  });
}
