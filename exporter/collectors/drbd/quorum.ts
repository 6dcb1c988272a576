/** The quorum options of a DRBD 9 resource, with the keys that drbd-status writes. */
export interface DrbdQuorumOptions {
  /** The option `quorum`: how many replicas are needed. `majority`, `all` or a number. */
  readonly needed: string;
  /**
   * The option `quorum-minimum-redundancy`: how many replicas must be UpToDate for quorum, or
   * `off`.
   */
  readonly complete: string;
  /** The DRBD node IDs of the peers that have no vote. */
  readonly without: readonly number[];
}

/** A node that takes part in the DRBD quorum of one volume. */
export interface DrbdQuorumVoter {
  readonly node: string;
  /**
   * True if the node is intentionally diskless. Such a client only breaks the tie when
   * exactly half of the replicas are reachable.
   */
  readonly isClient: boolean;
  /** The node is the local one, or is connected to it. */
  readonly isReachable: boolean;
  readonly isUpToDate: boolean;
}

/** Lists the nodes whose failure would cost a volume its quorum, by DRBD's own rules. */
export function findNodesRequiredForQuorum(
  settings: DrbdQuorumOptions,
  voters: readonly DrbdQuorumVoter[],
): readonly string[] {
  const clientCount = voters.filter(({ isClient }) => isClient).length;
  const replicaCount = voters.length - clientCount;
  const votesNeeded = resolveThreshold(settings.needed, replicaCount);
  const upToDateNeeded = resolveThreshold(settings.complete, replicaCount);
  const tiebreakersNeeded = resolveThreshold('majority', clientCount);

  const reachable = voters.filter(({ isReachable }) => isReachable);
  const replicas = reachable.filter(({ isClient }) => !isClient);
  const upToDateCount = replicas.filter(({ isUpToDate }) => isUpToDate).length;
  const hasQuorumWithout = ({ isClient, isUpToDate }: DrbdQuorumVoter): boolean => {
    const votes = replicas.length - Number(!isClient);
    const isTie = votes === votesNeeded - 1 && replicaCount % 2 === 0;
    if (isTie) return reachable.length - 1 - votes >= tiebreakersNeeded;
    const upToDate = upToDateCount - Number(!isClient && isUpToDate);
    return votes >= votesNeeded && upToDate >= upToDateNeeded;
  };
  return reachable.filter((voter) => !hasQuorumWithout(voter)).map(({ node }) => node);
}

function resolveThreshold(setting: string, total: number): number {
  if (setting === 'majority') return Math.floor(total / 2) + 1;
  return setting === 'all' ? total : Number(setting) || 0;
}
