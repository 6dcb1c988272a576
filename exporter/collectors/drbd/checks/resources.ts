import type { CheckDefinition } from '../../../model/check.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { formatList } from '../../../util/text.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { formatDrbdadmStatusCommand } from '../commands.ts';
import { groupByVolume } from '../replicas.ts';
import type {
  BlockedIoReason,
  DrbdResource,
  DrbdState,
  VolumeReplica,
} from '../state.ts';

/** Reports the volumes of which no replica can be up to date. */
export const findVolumesWithoutData = memoizeFinder(
  ({ resources }: DrbdState, check: CheckDefinition<'resource' | 'volume'>) =>
    resources.flatMap((resource) =>
      listVolumesWithoutData(resource).map(([volume, replicas]) =>
        reportNoData(resource, volume, replicas, check),
      ),
    ),
);

const listVolumesWithoutData = ({
  replicas,
}: DrbdResource): [number, readonly VolumeReplica[]][] =>
  replicas.some(isKnownStale)
    ? [...groupByVolume(replicas)].filter(([, own]) => own.every(isKnownStale))
    : [];

const isKnownStale = ({ isUpToDate }: VolumeReplica): boolean => isUpToDate === false;

function reportNoData(
  resource: DrbdResource,
  volume: number,
  replicas: readonly VolumeReplica[],
  check: CheckDefinition<'resource' | 'volume'>,
): Problem {
  const states = replicas.map(({ node, diskState }) => `${diskState} on ${node}`);
  return createProblem(
    check,
    { resource: resource.name, volume },
    {
      cause: `the disk state is ${formatList(states)}`,
      command: `${formatDrbdadmStatusCommand(resource)}   # run it on every node, then see DrbdNoCompleteCopy in the alert reference`,
    },
  );
}

const describeIoBlocker = (blocker: BlockedIoReason, node: string): string =>
  ({
    noQuorum: `${node} has no DRBD quorum`,
    forcedIoFailures: `processes on ${node} that still have the device open get I/O errors (force-io-failures)`,
    noData: `${node} cannot reach an UpToDate replica`,
    suspended: `I/O is suspended on ${node}, by a fencing policy or by drbdadm suspend-io`,
  })[blocker];

/** Reports the resources on which the local node is primary, but cannot do I/O. */
export const findBlockedPrimaries = memoizeFinder(function* (
  { resources, localNode }: DrbdState,
  check: CheckDefinition<'resource'>,
): Iterable<Problem> {
  for (const resource of resources) {
    if (resource.ioBlocker === undefined || !resource.isPrimary) continue;
    yield createProblem(
      check,
      { resource: resource.name },
      {
        cause: describeIoBlocker(resource.ioBlocker, localNode),
        command: formatDrbdadmStatusCommand(resource),
      },
    );
  }
});

/** Reports the resources that have data, but on which the local secondary could not do I/O. */
export const findBlockedSecondaries = memoizeFinder(function* (
  { resources, localNode }: DrbdState,
  check: CheckDefinition<'resource' | 'node'>,
): Iterable<Problem> {
  for (const resource of resources) {
    if (resource.ioBlocker === undefined || resource.isPrimary) continue;
    if (listVolumesWithoutData(resource).length > 0) continue;
    yield createProblem(
      check,
      { resource: resource.name, node: localNode },
      {
        cause: describeIoBlocker(resource.ioBlocker, localNode),
        command: formatDrbdadmStatusCommand(resource),
        blocksRebootOf: resource.replicas
          .map(({ node }) => node)
          .filter((node) => node !== localNode),
      },
    );
  }
});

/** Reports the working resources that would lose DRBD's quorum with one more node. */
export const findQuorumRisks = memoizeFinder(function* (
  { resources, localNode }: DrbdState,
  check: CheckDefinition<'resource'>,
): Iterable<Problem> {
  for (const resource of resources) {
    if (resource.ioBlocker || !resource.quorum?.requiredNodes.length) continue;
    const { requiredNodes, disconnectedVoters } = resource.quorum;
    yield createProblem(
      check,
      { resource: resource.name },
      {
        cause:
          disconnectedVoters.length > 0
            ? `${localNode} has no DRBD connection to ${formatList(disconnectedVoters)}`
            : `its quorum settings require ${formatList(requiredNodes)}`,
        command: formatDrbdadmStatusCommand(resource),
        blocksRebootOf: requiredNodes,
        rebootRefusal:
          disconnectedVoters.length > 0
            ? undefined
            : {
                permanent: true,
                nextStep: `Add a diskless tiebreaker to ${resource.name}, or stop the service that uses it for the reboot.`,
              },
      },
    );
  }
});

/** Reports the resources that are primary here, and have a volume with a single replica. */
export const findSingleReplicas = memoizeFinder(function* (
  { resources }: DrbdState,
  check: CheckDefinition<'resource' | 'node'>,
): Iterable<Problem> {
  for (const resource of resources) {
    if (!resource.isPrimary) continue;
    const nodes = new Set<string>();
    for (const replicas of groupByVolume(resource.replicas).values())
      if (replicas.length === 1 && replicas[0]) nodes.add(replicas[0].node);
    for (const node of nodes) {
      yield createProblem(
        check,
        { resource: resource.name, node },
        {
          cause: `its data is on ${node} only`,
          command: formatDrbdadmStatusCommand(resource),
        },
      );
    }
  }
});
