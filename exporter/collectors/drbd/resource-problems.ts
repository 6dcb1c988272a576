import { createProblem, type Problem } from '../../model/problem.ts';
import { sh } from '../../util/shell.ts';
import { formatList } from '../../util/text.ts';
import * as checks from './checks.ts';
import { formatDrbdadmStatusCommand } from './commands.ts';
import { isReplicaDisconnected } from './replicas.ts';
import type { BlockedIoReason, DrbdResource, VolumeReplica } from './state.ts';

/** The replicas of one resource, by volume number. */
export type ReplicasByVolumeNumber = ReadonlyMap<number, readonly VolumeReplica[]>;

/**
 * Runs the health checks of one DRBD resource: no up-to-date data, blocked I/O, quorum at
 * risk, and volumes with a single replica. `findReplicaProblems()` covers the faults of
 * individual replicas.
 */
export function* findResourceProblems(
  resource: DrbdResource,
  volumes: ReplicasByVolumeNumber,
  localNode: string,
): Iterable<Problem> {
  const { ioBlocker, isPrimary } = resource;
  let hasData = true;
  for (const [volume, replicas] of volumes) {
    if (replicas.some(({ isUpToDate }) => isUpToDate !== false)) continue;
    hasData = false;
    yield reportNoData(resource, volume, replicas);
  }
  if (ioBlocker === undefined) yield* findQuorumRisk(resource, localNode);
  else if (isPrimary) yield reportBlockedPrimary(resource, ioBlocker, localNode);
  else if (hasData) yield reportBlockedSecondary(resource, ioBlocker, localNode);
  if (isPrimary) yield* findSingleReplicas(resource, volumes);
}

function reportNoData(
  resource: DrbdResource,
  volume: number,
  replicas: readonly VolumeReplica[],
): Problem {
  const states = replicas.map(({ node, diskState }) => `${diskState} on ${node}`);
  return createProblem(
    checks.DrbdNoCompleteCopy.noData,
    { resource: resource.name, volume },
    {
      cause: `the disk state is ${formatList(states)}`,
      command: `${formatDrbdadmStatusCommand(resource)}   # ${suggestDataRecovery(resource, replicas)}`,
    },
  );
}

function suggestDataRecovery(
  { name }: DrbdResource,
  replicas: readonly VolumeReplica[],
): string {
  const disconnected = replicas.filter(isReplicaDisconnected).map(({ node }) => node);
  const firstStep =
    disconnected.length > 0
      ? `first reconnect ${formatList(disconnected)}`
      : 'run it on every node, and look for a disk that is detached or down';
  // An Inconsistent disk holds a mix of old and new blocks, so it is no candidate.
  const hasConsistentDisk = replicas.some(
    ({ diskState }) => diskState === 'Outdated' || diskState === 'Consistent',
  );
  const lastResort = hasConsistentDisk
    ? `${sh`drbdadm primary --force ${name}`} on the node with the newest data, which permanently loses any write that is missing there`
    : 'restore a backup, because no reachable disk is consistent';
  return `${firstStep}. Last resort: ${lastResort}`;
}

const describeIoBlocker = (blocker: BlockedIoReason, node: string): string =>
  ({
    noQuorum: `${node} has no DRBD quorum`,
    forcedIoFailures: `${node} lost DRBD quorum as a primary, and processes that still have the device open get I/O errors (force-io-failures)`,
    noData: `${node} cannot reach an UpToDate replica`,
    suspended: `I/O is suspended on ${node}, by a fencing policy or by drbdadm suspend-io`,
  })[blocker];

const reportBlockedPrimary = (
  resource: DrbdResource,
  blocker: BlockedIoReason,
  localNode: string,
): Problem =>
  createProblem(
    checks.DrbdBlocked,
    { resource: resource.name },
    {
      cause: describeIoBlocker(blocker, localNode),
      command: formatDrbdadmStatusCommand(resource),
    },
  );

const reportBlockedSecondary = (
  resource: DrbdResource,
  blocker: BlockedIoReason,
  localNode: string,
): Problem =>
  createProblem(
    checks.DrbdCannotPromote,
    { resource: resource.name, node: localNode },
    {
      cause: describeIoBlocker(blocker, localNode),
      command: formatDrbdadmStatusCommand(resource),
      blocksRebootOf: resource.replicas
        .map(({ node }) => node)
        .filter((node) => node !== localNode),
    },
  );

function* findQuorumRisk(resource: DrbdResource, localNode: string): Iterable<Problem> {
  if (!resource.quorum?.requiredNodes.length) return;
  const { requiredNodes, disconnectedVoters } = resource.quorum;
  yield createProblem(
    checks.DrbdQuorumAtRisk,
    { resource: resource.name },
    {
      cause:
        disconnectedVoters.length > 0
          ? `${localNode} has no DRBD connection to ${formatList(disconnectedVoters)}`
          : `its quorum settings require ${formatList(requiredNodes)}`,
      command: formatDrbdadmStatusCommand(resource),
      blocksRebootOf: requiredNodes,
    },
  );
}

function* findSingleReplicas(
  resource: DrbdResource,
  volumes: ReplicasByVolumeNumber,
): Iterable<Problem> {
  const nodes = new Set<string>();
  for (const replicas of volumes.values())
    if (replicas.length === 1 && replicas[0]) nodes.add(replicas[0].node);
  for (const node of nodes) {
    yield createProblem(
      checks.DrbdSingleReplica,
      { resource: resource.name, node },
      {
        cause: `its data is on ${node} only`,
        command: formatDrbdadmStatusCommand(resource),
        blocksRebootOf: [node],
      },
    );
  }
}
