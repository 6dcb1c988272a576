import { groupBy } from '../../../util/group-by.ts';
import {
  type PveFileContentsByName,
  parseSpaceSeparatedTable,
} from './helper-output.ts';
import { DAY_MINUTES, measureIntervals } from './schedule.ts';
import { isFlagSet, parseSections } from './section-config.ts';

const DEFAULT_SCHEDULE = '*/15';
/** A replica is stale once it is this many intervals of its job old. */
const MAX_INTERVALS = 3;
/** Proxmox VE runs one job at a time, and retries a failed one after up to 30 minutes. */
const MIN_STALE_MINUTES = 45;
/** The interval that is assumed for a schedule with a date, such as `monthly`. */
const MONTH_MINUTES = 31 * DAY_MINUTES;

/** The state of the jobs that replicate one guest's disks to other nodes. */
export interface GuestReplicationStatus {
  /**
   * The nodes that have a replica. For a guest on another node, the job results are not
   * available here, so these are all configured targets.
   */
  readonly targets: readonly string[];
  /** The replicas that are older than the schedules of their jobs allow. */
  readonly staleReplicas: readonly Replica[];
  /** A replica may be stale. The helper of release 2.0.0 does not publish enough to tell. */
  readonly hasUnjudgedReplica: boolean;
  /** Jobs are configured, but none has ever succeeded. */
  readonly hasNeverSucceeded: boolean;
}

interface Replica {
  readonly node: string;
  /** The time since the last sync. NaN if the job has never succeeded. */
  readonly ageMinutes: number;
  /** Undefined if that is unknown. */
  readonly isStale: boolean | undefined;
  /** The job is disabled, so the replica will not catch up. */
  readonly isDisabled: boolean;
}

/** Returns the replication state of the guest with this VMID, which is on `node`. */
export type GuestReplicationStatusLookup = (
  vmid: string,
  node: string,
) => GuestReplicationStatus;

/**
 * Parses replication.cfg and the results of the local jobs. Every node has the configuration
 * of all jobs, but only the guest's node has their results.
 */
export function parseReplicationJobs(
  files: PveFileContentsByName,
): GuestReplicationStatusLookup {
  // The ID of a job is the VMID and a number, as in 100-0.
  const jobsByVmid = groupBy(
    parseSections(files.get('replication.cfg')),
    ({ id }) => id.split('-')[0],
  );
  const [[localNode] = [], ...rows] = parseSpaceSeparatedTable(files.get('replicas'));
  const results = new Map(
    rows.map(([vmid, target, days, result, minutes]) => [
      `${vmid} ${target}`,
      {
        ageMinutes: Number(minutes ?? Number(days) * DAY_MINUTES),
        isWorking: result === 'good',
        // A helper that omits the minutes omits the schedules too.
        hasSchedule: minutes !== undefined,
      },
    ]),
  );
  const limits = new Map<string, number>();
  return (vmid, node) => {
    const configured = (jobsByVmid.get(vmid) ?? []).map(
      ({ target = '', disable, schedule = DEFAULT_SCHEDULE }): Replica => {
        const isDisabled = isFlagSet(disable);
        if (node !== localNode)
          return { node: target, ageMinutes: 0, isStale: false, isDisabled };
        const {
          ageMinutes = Number.NaN,
          isWorking,
          hasSchedule,
        } = results.get(`${vmid} ${target}`) ?? {};
        const isOverdue = hasSchedule
          ? ageMinutes >= limits.getOrInsertComputed(schedule, getStaleMinutes)
          : undefined;
        const isAbandoned = (isDisabled || !isWorking) && ageMinutes >= DAY_MINUTES;
        return {
          node: target,
          ageMinutes,
          isStale: isAbandoned || isOverdue,
          isDisabled,
        };
      },
    );
    const existing = configured.filter(({ ageMinutes }) => ageMinutes >= 0);
    return {
      targets: existing.map((replica) => replica.node),
      staleReplicas: existing.filter(({ isStale }) => isStale),
      hasUnjudgedReplica: existing.some(({ isStale }) => isStale === undefined),
      hasNeverSucceeded: configured.length > 0 && existing.length === 0,
    };
  };
}

/** Returns the age from which the replica of a job with this schedule is stale. */
const getStaleMinutes = (schedule: string): number =>
  Math.max(
    MIN_STALE_MINUTES,
    measureIntervals(schedule, MAX_INTERVALS) ?? MAX_INTERVALS * MONTH_MINUTES,
  );
