import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { formatList } from '../../../util/text.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { formatCommandToRunOnNode, formatDrbdadmStatusCommand } from '../commands.ts';
import { formatUtcTime, groupByVolume, isReplicaDisconnected } from '../replicas.ts';
import type {
  DrbdResource,
  DrbdState,
  ResyncProgress,
  VolumeReplica,
} from '../state.ts';
import type { DrbdCheckInputs } from './inputs.ts';

/** The checks of single replicas. The same diagnosis also finds a split brain. */
export const replicaChecks = new CheckList<DrbdCheckInputs>();

/** One DRBD volume with its resource and replicas, and the name of the local node. */
interface ReplicatedVolume {
  readonly resource: DrbdResource;
  readonly volume: number;
  /** The replicas of this volume only. */
  readonly replicas: readonly VolumeReplica[];
  readonly localNode: string;
}

type ReplicaCheck = CheckDefinition<'resource' | 'volume' | 'node'>;
type OldReplicaVariants = Record<
  'outdated' | 'uncertain' | 'diskless' | 'disconnected',
  ReplicaCheck
>;

/** What is wrong with one replica, and what to do about it. */
interface ReplicaFault {
  readonly check: ReplicaCheck;
  readonly cause: string;
  readonly command: string;
  /**
   * True if the fault is shown, but never fires an alert: either no action is needed, or only
   * the exporter on the replica's own node can tell whether a resync is running.
   */
  readonly isInformational?: boolean;
}

/** The disk states of a node that has detached its backing device, or is about to. */
const DISKLESS_STATES: ReadonlySet<string> = new Set([
  'Diskless',
  'Failed',
  'Detaching',
]);

/** Lists the volumes of the resources that have a replica which may not be up to date. */
function* listDegradedVolumes({
  resources,
  localNode,
}: DrbdState): Iterable<ReplicatedVolume> {
  for (const resource of resources) {
    if (resource.replicas.every(({ isUpToDate }) => isUpToDate)) continue;
    for (const [volume, replicas] of groupByVolume(resource.replicas))
      yield { resource, volume, replicas, localNode };
  }
}

/** Reports the volumes with a possible split brain. */
export const findSplitBrains = memoizeFinder(function* (
  drbd: DrbdState,
  check: CheckDefinition<'resource' | 'volume'>,
): Iterable<Problem> {
  for (const context of listDegradedVolumes(drbd)) {
    const diverged = context.replicas.filter((each) =>
      mayHaveDiverged(each, context.resource),
    );
    if (diverged.length > 0) yield reportSplitBrain(diverged, context, check);
  }
});

/** Fails when a replica is not up to date, and no resync is making progress. */
export const DrbdCopyOld = replicaChecks.defineVariants(
  {
    id: 'DrbdCopyOld',
    followsAbsenceOf: 'node',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['resource', 'volume', 'node'],
    impact:
      'After a failover to {node}, the service could fail to start, or use old data.',
    rebootRefusal: {
      nodes: { chosenByProblem: 'the nodes that may have the only current replica' },
      kind: 'harmful',
      permanent: false,
    },
    needs: ['status', 'offlineNodes'],
    find: ({ status, offlineNodes }, check) =>
      findOldReplicas(status, offlineNodes, check),
  },
  {
    outdated: {
      summary: '{resource} on {node} is not up to date',
    },
    uncertain: {
      summary: '{resource} on {node} may be outdated',
    },
    diskless: {
      summary: '{resource} on {node} has no disk',
      impact:
        'The data has one replica less, and {node} depends on the network for all I/O.',
    },
    disconnected: {
      summary: '{resource} on {node} is disconnected',
    },
  },
);

/** Reports the replicas that are not up to date, or may not be. */
export const findOldReplicas = memoizeFinder(
  (drbd: DrbdState, offlineNodes: readonly string[], variants: OldReplicaVariants) =>
    findReplicaFaults(drbd, offlineNodes, (replica, context) =>
      replica.mismatchKiB ? undefined : diagnoseReplica(replica, context, variants),
    ),
);

/** Fails when an online verification has found blocks that differ between up-to-date replicas. */
export const DrbdReplicaMismatch = replicaChecks.define({
  id: 'DrbdReplicaMismatch',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['resource', 'volume', 'node'],
  summary: '{resource} on {node} has out-of-sync blocks',
  impact: 'After a failover, the service could read different data.',
  rebootRefusal: {
    nodes: { chosenByProblem: 'the node with the only other current replica' },
    kind: 'harmful',
    permanent: true,
  },
  needs: ['status', 'offlineNodes'],
  find: ({ status, offlineNodes }, check) =>
    findMismatchedReplicas(status, offlineNodes, check),
});

/** Reports the replicas in which an online verification has found differing blocks. */
export const findMismatchedReplicas = memoizeFinder(
  (drbd: DrbdState, offlineNodes: readonly string[], check: ReplicaCheck) =>
    findReplicaFaults(drbd, offlineNodes, (replica, { resource, localNode }) =>
      replica.mismatchKiB
        ? {
            check,
            cause: `DRBD counts blocks that differ from ${localNode} (out-of-sync), although both disks are UpToDate`,
            command: `${sh`drbdsetup status --statistics ${resource.name}`}   # then see DrbdReplicaMismatch in the alert reference`,
          }
        : undefined,
    ),
);

function* findReplicaFaults(
  drbd: DrbdState,
  offlineNodes: readonly string[],
  diagnose: (
    replica: VolumeReplica,
    context: ReplicatedVolume,
  ) => ReplicaFault | undefined,
): Iterable<Problem> {
  for (const context of listDegradedVolumes(drbd)) {
    for (const replica of context.replicas) {
      if (replica.isUpToDate || mayHaveDiverged(replica, context.resource)) continue;
      const fault = diagnose(replica, context);
      if (fault) yield reportReplicaFault(replica, fault, context, offlineNodes);
    }
  }
}

/**
 * Whether a peer's replica may be in a split brain with the local one: it is StandAlone, and
 * its data differs. An Outdated peer is excluded because it cannot have written, and so is a
 * resource with DRBD quorum, where only one side can have.
 */
const mayHaveDiverged = (replica: VolumeReplica, { quorum }: DrbdResource): boolean =>
  replica.connection === 'standAlone' &&
  replica.isUpToDate === false &&
  replica.diskState !== 'Outdated' &&
  quorum === undefined;

function reportSplitBrain(
  peers: readonly VolumeReplica[],
  context: ReplicatedVolume,
  check: CheckDefinition<'resource' | 'volume'>,
): Problem {
  const { resource, volume, localNode } = context;
  const nodes = formatList(peers.map(({ node }) => node));
  return createProblem(
    check,
    { resource: resource.name, volume },
    {
      cause: `the connection from ${localNode} to ${nodes} is StandAlone, and their data differs`,
      command: `${formatDrbdadmStatusCommand(resource)}   # run it on both nodes before you choose which data to keep`,
    },
  );
}

function reportReplicaFault(
  replica: VolumeReplica,
  { check, cause, command, isInformational }: ReplicaFault,
  context: ReplicatedVolume,
  offlineNodes: readonly string[],
): Problem {
  const { node } = replica;
  // An offline node has its own alert.
  const neverFires = isInformational || offlineNodes.includes(node);
  return createProblem(
    check,
    { resource: context.resource.name, volume: context.volume, node },
    {
      cause,
      command,
      forSeconds: neverFires ? Infinity : undefined,
      blocksRebootOf: findIndispensableNodes(replica, context.replicas),
    },
  );
}

/** Lists the nodes that may hold the only current data while one replica is degraded. */
function findIndispensableNodes(
  degraded: VolumeReplica,
  replicas: readonly VolumeReplica[],
): readonly string[] {
  // The last writer is unknown, so any replica could have the newest data.
  if (degraded.isUpToDate === undefined && !isReplicaDisconnected(degraded))
    return replicas.map(({ node }) => node);
  const candidates = replicas.filter(
    (replica) => replica !== degraded && replica.isUpToDate !== false,
  );
  const upToDate = candidates.filter(({ isUpToDate }) => isUpToDate);
  const sources = upToDate.length > 0 ? upToDate : candidates;
  return sources.length === 1 ? sources.map(({ node }) => node) : [];
}

function diagnoseReplica(
  replica: VolumeReplica,
  context: ReplicatedVolume,
  variants: OldReplicaVariants,
): ReplicaFault | undefined {
  const { resource, replicas, localNode } = context;
  if (replica.resync) return diagnoseResync(replica.resync, context, variants);
  if (isReplicaDisconnected(replica))
    return diagnoseDisconnect(replica, context, variants);
  if (replica.isUpToDate === undefined) {
    return {
      check: variants.uncertain,
      cause: `${describeDisconnect(replicas.find(isReplicaDisconnected), localNode)}, and that node may have written`,
      command: formatDrbdadmStatusCommand(resource),
    };
  }
  return diagnoseDiskState(replica, context, variants);
}

function diagnoseResync(
  { pausedOn, isPaused, isStalled }: ResyncProgress,
  { resource, localNode }: ReplicatedVolume,
  variants: OldReplicaVariants,
): ReplicaFault {
  const check = variants.outdated;
  const command = formatDrbdadmStatusCommand(resource);
  if (pausedOn === localNode) {
    return {
      check,
      cause: `the resync is paused on ${pausedOn}`,
      command: sh`drbdadm resume-sync ${resource.name}   # resumes the resync`,
    };
  }
  if (isStalled) {
    return {
      check,
      cause: 'the resync is making no progress',
      command: `${command}   # then see DrbdCopyOld in the alert reference`,
    };
  }
  const cause = isPaused
    ? 'the resync is waiting for another resync, or for the peer'
    : 'a resync is in progress';
  return { check, cause, command, isInformational: true };
}

function diagnoseDisconnect(
  replica: VolumeReplica,
  { resource, localNode }: ReplicatedVolume,
  variants: OldReplicaVariants,
): ReplicaFault | undefined {
  // With DRBD quorum, peers reject a former primary that lost quorum until it is demoted.
  const isRejected =
    replica.connection === 'standAlone' && resource.quorum !== undefined;
  const isKnownStale = replica.isUpToDate === false;
  // Without quorum, the local replica is the doubtful one: the peers may have gone on without it.
  if (!isKnownStale && resource.ioBlocker === 'noQuorum') return undefined;
  // A secondary cannot tell whether the peer has missed any writes.
  if (!isKnownStale && !resource.isPrimary && !isRejected) return undefined;
  const command = formatDrbdadmStatusCommand(resource);
  return {
    check: isKnownStale ? variants.outdated : variants.disconnected,
    cause: describeDisconnect(replica, localNode),
    command: isRejected
      ? `${command}   # then see DrbdCopyOld in the alert reference`
      : command,
  };
}

function diagnoseDiskState(
  replica: VolumeReplica,
  { resource, localNode }: ReplicatedVolume,
  variants: OldReplicaVariants,
): ReplicaFault {
  const { node, diskState, connection } = replica;
  const cause = `its disk state is ${diskState}${formatSince('and has not been UpToDate', replica)}`;
  if (DISKLESS_STATES.has(diskState)) {
    return {
      check: variants.diskless,
      cause,
      command: formatCommandToRunOnNode(
        node,
        localNode,
        'journalctl -k -n 50',
        'look for errors of the backing device',
      ),
    };
  }
  return {
    check: variants.outdated,
    cause,
    command: formatDrbdadmStatusCommand(resource),
    // Only the peer itself knows whether a third node is resyncing it.
    isInformational: connection !== 'local',
  };
}

function describeDisconnect(
  peer: VolumeReplica | undefined,
  localNode: string,
): string {
  const state = peer?.connection === 'standAlone' ? ' (StandAlone)' : '';
  return `${localNode} is disconnected from ${peer?.node ?? 'a peer'}${state}${formatSince('which it has not seen UpToDate', peer)}`;
}

/** The helper records when a replica left the state UpToDate, not when it entered its current one. */
const formatSince = (clause: string, replica: VolumeReplica | undefined): string =>
  replica?.staleSinceMs === undefined
    ? ''
    : `, ${clause} since ${formatUtcTime(replica.staleSinceMs)}`;
