import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { formatList } from '../../../util/text.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { formatDrbdadmStatusCommand } from '../commands.ts';
import { groupByVolume } from '../replicas.ts';
import type {
  BlockedIoReason,
  DrbdResource,
  DrbdState,
  VolumeReplica,
} from '../state.ts';
import type { DrbdCheckInputs } from './inputs.ts';
import { findSplitBrains } from './replicas.ts';

/** The checks of whether a resource can be used, and would survive a failure. */
export const resourceChecks = new CheckList<DrbdCheckInputs>();

/**
 * Health check that fails when no replica of a DRBD volume is known to have all of its data,
 * because none is up to date or a split brain is possible.
 */
export const DrbdNoCompleteCopy = resourceChecks.defineVariants(
  {
    id: 'DrbdNoCompleteCopy',
    severity: 'critical',
    forSeconds: 2 * MINUTE_SECONDS,
    isRecordedInHistory: true,
    labels: ['resource', 'volume'],
    impact: 'The volume cannot be used.',
    rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    needs: ['status'],
    find: ({ status }, check) => [
      ...findVolumesWithoutData(status, check.noData),
      ...findSplitBrains(status, check.splitBrain),
    ],
  },
  {
    splitBrain: {
      summary: 'Possible DRBD split brain on {resource}',
      impact:
        'Both nodes may have written independently. If so, the changes of one of them will have to be discarded.',
      rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: true },
    },
    noData: {
      summary: 'No replica of {resource} is up to date',
    },
  },
);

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

/** Fails when DRBD suspends or fails I/O on the primary. */
export const DrbdBlocked = resourceChecks.define({
  id: 'DrbdBlocked',
  severity: 'critical',
  forSeconds: 2 * MINUTE_SECONDS,
  isRecordedInHistory: true,
  labels: ['resource'],
  summary: 'DRBD blocks I/O on {resource}',
  impact: 'The service that uses it hangs or gets I/O errors.',
  rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
  needs: ['status'],
  find: ({ status }, check) => findBlockedPrimaries(status, check),
});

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

/** Fails when the local secondary could not become primary. */
export const DrbdCannotPromote = resourceChecks.define({
  id: 'DrbdCannotPromote',
  followsAbsenceOf: 'node',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['resource', 'node'],
  summary: '{resource} cannot be promoted on {node}',
  impact: 'The service that uses it cannot fail over to {node}.',
  rebootRefusal: {
    nodes: { chosenByProblem: 'the other nodes with a replica' },
    kind: 'harmful',
    permanent: false,
  },
  needs: ['status'],
  find: ({ status }, check) => findBlockedSecondaries(status, check),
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

/**
 * Health check that fails when a DRBD resource would lose DRBD's own quorum if one more node
 * failed.
 */
export const DrbdQuorumAtRisk = resourceChecks.define({
  id: 'DrbdQuorumAtRisk',
  followsAbsenceOf: 'anyNode',
  severity: 'warning',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  labels: ['resource'],
  summary: '{resource} has no DRBD quorum to spare',
  impact: 'If another of its nodes fails, DRBD can block all writes.',
  rebootRefusal: {
    nodes: { chosenByProblem: "the nodes that DRBD's quorum needs" },
    kind: 'harmful',
    permanent: false,
  },
  needs: ['status'],
  find: ({ status }, check) => findQuorumRisks(status, check),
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

/** Fails when a volume that is in use has only one replica. */
export const DrbdSingleReplica = resourceChecks.define({
  id: 'DrbdSingleReplica',
  severity: 'info',
  labels: ['resource', 'node'],
  summary: '{resource} has only one replica',
  impact:
    'Its data is unavailable without {node}, so a reboot of that node is refused.',
  rebootRefusal: {
    nodes: 'node',
    kind: 'harmful',
    permanent: true,
    wayOut:
      'Add a replica of {resource}, or stop the service that uses it for the reboot.',
  },
  needs: ['status'],
  find: ({ status }, check) => findSingleReplicas(status, check),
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
