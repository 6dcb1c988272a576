// Reads from a node's own membership records what happened to it while it was absent.

import type { AbsenceEvidence } from '../../model/absence.ts';
import { CLOCK_SKEW_TOLERANCE_MS } from '../clocks/clock-offset.ts';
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
 * `earlier` and `later` are the records that it made before and after it left.
 */
export function readRecordsOfReturnedNode(
  earlier: readonly RingWithNodeRecord[],
  later: readonly RingWithNodeRecord[],
  leftAt: number,
  rejoinRing: ReconstructedRing,
): NonNullable<AbsenceEvidence['ownRecord']> {
  const untilReturn = later.filter(({ ring }) => ring.index <= rejoinRing.index);
  // A restart after a ring of its own did not cause the absence.
  if (untilReturn.some(({ record }) => record.corosyncRestarted))
    return untilReturn[0]?.record.corosyncRestarted ? 'corosyncExited' : 'isolated';
  const absentMs = rejoinRing.startedAt - leftAt;
  const runningMs = sumDurations(untilReturn.filter(({ ring }) => ring !== rejoinRing));
  if (2 * runningMs > absentMs) return 'isolated';
  // A short ring of its own proves no pause, because the exporter can have noticed it late.
  const hasWatched =
    untilReturn.length > 0 && untilReturn.every(({ record }) => !record.startMissed);
  return hasWatched && didUptimeStandStill(earlier, leftAt, absentMs)
    ? 'paused'
    : 'missing';
}

/**
 * Whether the `earlier` records end at about the time when the node left, and so lack the absence
 * too. An exporter that notices the next ring late makes them longer.
 */
function didUptimeStandStill(
  earlier: readonly RingWithNodeRecord[],
  leftAt: number,
  absentMs: number,
): boolean {
  // A slow exporter can have noticed a short ring together with the next one.
  const start = earlier.findLast(
    ({ record }) => record.durationMs > CLOCK_SKEW_TOLERANCE_MS,
  );
  if (!start || absentMs <= CLOCK_SKEW_TOLERANCE_MS) return false;
  const endedAt =
    start.ring.startedAt + sumDurations(earlier.slice(earlier.indexOf(start)));
  return 2 * Math.abs(endedAt - leftAt) < absentMs;
}

const sumDurations = (recorded: readonly RingWithNodeRecord[]): number =>
  recorded.reduce((sum, { record }) => sum + record.durationMs, 0);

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
  const lastInCluster = ofBoot.findLast(({ ring }) =>
    primaryRings.includes(ring),
  )?.ring;
  const outside = ofBoot.filter(
    ({ ring }) => ring.index > (lastInCluster?.index ?? -1),
  );
  const journalBootId = ofBoot.find(({ record }) => record.journalBootId)?.record
    .journalBootId;
  if (!last || !lastInCluster || outside.length === 0) return { journalBootId };
  const outsideMs = sumDurations(outside);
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
