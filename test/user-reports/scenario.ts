import type { ClusterStack } from '../lab/cluster-stack.ts';

/** A health check that one node's exporter must report, as pending or firing. */
export interface ExpectedHealthCheck {
  /** The ID of the node whose exporter must report it. Without one, any exporter may. */
  readonly reportedBy?: number;
  /** Matches the check's ID, variant and subject, as in `ProxmoxHaDown/lrm node3`. */
  readonly matching: RegExp;
}

/** A public report of a Proxmox VE user, rebuilt in the lab. */
export interface UserReportScenario {
  /** The address of the report. */
  readonly source: string;
  /** The number of nodes. The default is three. */
  readonly nodes?: number;
  readonly links?: number;
  /** Edits corosync.conf before the first start. */
  readonly configure?: (text: string) => string;
  /** Whether each node runs an HA guest at the start. */
  readonly usesHa: boolean;
  /** Matches the other checks that may fail, because they are true in this situation. */
  readonly tolerated?: RegExp;
  /** Why the exporter is known not to meet the expectation. The run then does not fail. */
  readonly knownLimit?: string;
  /** Causes the situation, and calls `expectChecks` for each result that the operator needs. */
  play(
    site: ClusterStack,
    expectChecks: (...expected: readonly ExpectedHealthCheck[]) => Promise<void>,
  ): Promise<void>;
}
