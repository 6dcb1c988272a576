// Reads from a node's own membership records what happened to it while it was absent.

import type { AbsenceEvidence } from '../../model/absence.ts';
import type { RingWithNodeRecord } from './node-restarts.ts';
import type { ReconstructedRing } from './rings.ts';

/**
 * How much earlier than the watchdog's timeout the records of a node without quorum can end.
 * The watchdog starts before Corosync reports the loss, and the last heartbeat precedes the reset.
 */
const WATCHDOG_LEAD_MS = 40_000;
/** A node that has outlived the timeout by this much was not reset by the watchdog. */
export const WATCHDOG_LAG_MS = 30_000;

/**
 * Returns what a node did while the cluster ran without it, if it came back in the same boot.
 * `later` are the records that it has made since it left.
 */
export function readRecordsOfReturnedNode(
  later: readonly RingWithNodeRecord[],
  leftAt: number,
  rejoinRing: ReconstructedRing,
): NonNullable<AbsenceEvidence['ownRecord']> {
  const untilReturn = later.filter(({ ring }) => ring.index <= rejoinRing.index);
  // A restart after a ring of its own did not cause the absence.
  if (untilReturn.some(({ record }) => record.corosyncRestarted))
    return untilReturn[0]?.record.corosyncRestarted ? 'corosyncExited' : 'isolated';
  // A running node forms its own ring. A paused node leaves the old one only on resuming.
  const runningMs = untilReturn
    .filter(({ ring }) => ring !== rejoinRing)
    .reduce((sum, { record }) => sum + record.durationMs, 0);
  if (2 * runningMs > rejoinRing.startedAt - leftAt) return 'isolated';
  const hasWatched =
    untilReturn.length > 0 && untilReturn.every(({ record }) => !record.startMissed);
  return hasWatched ? 'paused' : 'missing';
}

/**
 * Returns what the last records of a boot show about its end. `recorded` are the node's records
 * up to that end. `outsideMs` is how long it ran on after leaving the cluster at `leftAt`.
 */
export function readRecordsOfEndedBoot(
  recorded: readonly RingWithNodeRecord[],
  rings: readonly ReconstructedRing[],
  primaryRings: readonly ReconstructedRing[],
): AbsenceEvidence & {
  readonly outsideMs?: number;
  readonly leftAt?: number | undefined;
} {
  const last = recorded.at(-1)?.record;
  const ofBoot = recorded.filter(({ record }) => record.bootId === last?.bootId);
  const lastInCluster = ofBoot
    .filter(({ ring }) => primaryRings.includes(ring))
    .at(-1)?.ring;
  const outside = ofBoot.filter(
    ({ ring }) => ring.index > (lastInCluster?.index ?? -1),
  );
  const journalBootId = ofBoot.find(({ record }) => record.journalBootId)?.record
    .journalBootId;
  if (!last || !lastInCluster || outside.length === 0) return { journalBootId };
  const outsideMs = outside.reduce((sum, { record }) => sum + record.durationMs, 0);
  const remainingMs = 1000 * (last.watchdogSeconds ?? Number.NaN) - outsideMs;
  const wasIsolated =
    !outside[0]?.record.corosyncRestarted &&
    didOthersRunOnWithout(last.nodeId, lastInCluster, rings);
  return {
    journalBootId,
    outsideMs,
    leftAt: outside[0]?.ring.startedAt,
    ownRecord: wasIsolated ? 'isolated' : undefined,
    wasWatchdogDue: remainingMs <= WATCHDOG_LEAD_MS && remainingMs >= -WATCHDOG_LAG_MS,
  };
}

/**
 * Whether another member of a ring went on to a ring without the node. If none did, the node was
 * alone because the others had failed.
 */
const didOthersRunOnWithout = (
  nodeId: number,
  ring: ReconstructedRing,
  rings: readonly ReconstructedRing[],
): boolean =>
  ring.bootIds.some((bootId) => {
    const next = rings
      .slice(ring.index + 1)
      .find(({ bootIds }) => bootIds.includes(bootId));
    const record = next?.records.find((each) => each.bootId === bootId);
    return record && !record.corosyncRestarted && !record.members.includes(nodeId);
  });
