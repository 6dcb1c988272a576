import { groupBy } from '../../../util/group-by.ts';
import {
  type PveFileContentsByName,
  parseSpaceSeparatedTable,
} from './helper-output.ts';
import { isFlagSet, parseSections } from './section-config.ts';

/** The state of the jobs that replicate one guest's disks to other nodes. */
export interface GuestReplicationStatus {
  /**
   * The nodes that have a replica. For a guest on another node, the job results are not
   * available here, so these are all configured targets.
   */
  readonly targets: readonly string[];
  /** The replicas that are no longer updated, and are at least a day old. */
  readonly staleReplicas: readonly Replica[];
  /** Jobs are configured, but none has ever succeeded. */
  readonly hasNeverSucceeded: boolean;
}

interface Replica {
  readonly node: string;
  /**
   * The age of the replica in days. It is 0 while the replication job works, and NaN if the
   * job has never succeeded.
   */
  readonly ageDays: number;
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
    rows.map(([vmid, target, age, result]) => [
      `${vmid} ${target}`,
      { ageDays: Number(age), isWorking: result === 'good' },
    ]),
  );
  return (vmid, node) => {
    const configured = (jobsByVmid.get(vmid) ?? []).map(
      ({ target = '', disable }): Replica => {
        const { ageDays = Number.NaN, isWorking = false } =
          results.get(`${vmid} ${target}`) ?? {};
        const isCurrent = node !== localNode || (isWorking && !isFlagSet(disable));
        return { node: target, ageDays: isCurrent ? 0 : ageDays };
      },
    );
    const existing = configured.filter(({ ageDays }) => ageDays >= 0);
    return {
      targets: existing.map((replica) => replica.node),
      staleReplicas: existing.filter(({ ageDays }) => ageDays > 0),
      hasNeverSucceeded: configured.length > 0 && existing.length === 0,
    };
  };
}
