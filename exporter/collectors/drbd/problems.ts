import { findNodesOutsidePartition } from '../../corosync/membership.ts';
import {
  type CheckDefinition,
  listCheckDefinitionsInModule,
} from '../../model/check.ts';
import { getStatusIfAvailable } from '../../model/component.ts';
import { DRBD_MODULE_MISSING_MARKER } from '../../model/pending-changes.ts';
import { createProblem, type Problem } from '../../model/problem.ts';
import { memoizeByObjectIdentity, memoizeLast } from '../../util/memoize.ts';
import { CorosyncExporterHelperMissing } from '../helper-checks.ts';
import {
  createOutdatedStatusHelperProblem,
  explainMissingStatusHelper,
} from '../helper-problems.ts';
import * as checks from './checks.ts';
import { formatCommandToRunOnNode } from './commands.ts';
import { getLocalAndPeerNodeNames } from './node-names.ts';
import { findReplicaProblems } from './replica-problems.ts';
import { groupByVolume } from './replicas.ts';
import { findResourceProblems } from './resource-problems.ts';
import type {
  CorosyncStateWithDrbd,
  DrbdState,
  MissingOrOldKernelModule,
} from './state.ts';

const HELPER_UNIT = 'corosync-exporter-drbd';

/**
 * The health checks that can be evaluated only while the status of the DRBD resources can be
 * read from drbd-status.
 */
const DATA_CHECKS: readonly CheckDefinition[] = listCheckDefinitionsInModule({
  noCompleteCopy: checks.DrbdNoCompleteCopy,
  blocked: checks.DrbdBlocked,
  cannotPromote: checks.DrbdCannotPromote,
  quorumAtRisk: checks.DrbdQuorumAtRisk,
  copyOld: checks.DrbdCopyOld,
  replicaMismatch: checks.DrbdReplicaMismatch,
  singleReplica: checks.DrbdSingleReplica,
});

/**
 * Runs all DRBD health checks, and yields the problems that they find. Only
 * DrbdKernelModuleMissing, which concerns the kernel that a node would boot next, needs a
 * running Corosync.
 */
export function* findDrbdProblems(state: CorosyncStateWithDrbd): Iterable<Problem> {
  const drbd = getStatusIfAvailable(state.drbd);
  if (drbd) {
    const offlineNodes = findNodesOutsidePartition(state).map(({ name }) => name);
    yield* getDataProblemCache(drbd)(JSON.stringify(offlineNodes));
  }
  yield* findHelperProblems(state);
  if (state.drbdModuleFault)
    yield reportModuleFault(
      state.drbdModuleFault,
      getLocalAndPeerNodeNames(state).local,
    );
  yield* findNextKernelProblems(state);
}

/** Lists the DRBD checks that cannot be evaluated, because their input is missing. */
export function listDrbdChecksLackingData(
  state: CorosyncStateWithDrbd,
): readonly CheckDefinition[] {
  const isUnreadable = state.drbd.noStatusReason !== undefined;
  return [
    ...(isUnreadable ? DATA_CHECKS : []),
    // The exporters exchange the result of this check through Corosync.
    ...(state.up ? [] : [checks.DrbdKernelModuleMissing]),
  ];
}

/**
 * Returns a memoized function that lists the resource and replica problems of a DRBD
 * snapshot. Its argument is the names of the offline nodes as a JSON array, because the
 * problems also depend on those.
 */
const getDataProblemCache = memoizeByObjectIdentity((drbd: DrbdState) =>
  memoizeLast((offlineNodesJson: string) =>
    listDataProblems(drbd, new Set(JSON.parse(offlineNodesJson))),
  ),
);

function listDataProblems(
  { resources, localNode }: DrbdState,
  offlineNodes: ReadonlySet<string>,
): readonly Problem[] {
  const problems: Problem[] = [];
  for (const resource of resources) {
    const volumes = groupByVolume(resource.replicas);
    problems.push(...findResourceProblems(resource, volumes, localNode));
    for (const [volume, replicas] of volumes) {
      const context = { resource, volume, replicas, localNode, offlineNodes };
      problems.push(...findReplicaProblems(context));
    }
  }
  return problems;
}

function* findHelperProblems(state: CorosyncStateWithDrbd): Iterable<Problem> {
  const { drbd } = state;
  if (drbd.isInstalled === false) return;
  const node = getLocalAndPeerNodeNames(state).local;
  if (drbd.noStatusReason === 'silent') {
    yield createProblem(
      checks.DrbdDown,
      { node },
      {
        cause: `the DRBD module is loaded, but ${HELPER_UNIT} has published no current status`,
        command: `timeout 5 drbdsetup status   # if that responds, check ${HELPER_UNIT}`,
      },
    );
  } else if (drbd.noStatusReason === 'unwatched') {
    yield createProblem(
      CorosyncExporterHelperMissing,
      { software: 'DRBD', node },
      {
        ...explainMissingStatusHelper(HELPER_UNIT),
        blocksRebootOf: 'all',
        legacyAbout: `DRBD on ${node}`,
      },
    );
  } else if (getStatusIfAvailable(drbd)?.isHelperOutdated) {
    yield createOutdatedStatusHelperProblem('drbd-status', HELPER_UNIT, node);
  }
}

const reportModuleFault = (
  { kind, kernel, configFile }: MissingOrOldKernelModule,
  node: string,
): Problem =>
  createProblem(
    checks.DrbdCannotStart,
    { node },
    {
      cause:
        kind === 'missing'
          ? `${configFile} configures a resource, but kernel ${kernel} has no DRBD module`
          : `${configFile} needs DRBD 9, but kernel ${kernel} has loaded DRBD 8.4`,
      command:
        'modinfo drbd; dkms status   # then install the module for this kernel, or boot the previous kernel',
    },
  );

function* findNextKernelProblems(state: CorosyncStateWithDrbd): Iterable<Problem> {
  for (const { id, name } of state.configuration?.nodes ?? []) {
    if (!state.peerReports[id]?.pendingChanges?.includes(DRBD_MODULE_MISSING_MARKER))
      continue;
    yield createProblem(
      checks.DrbdKernelModuleMissing,
      { node: name },
      {
        cause: 'the kernel of its next boot lacks the DRBD module that is loaded now',
        command: formatCommandToRunOnNode(
          name,
          getLocalAndPeerNodeNames(state).local,
          'dkms status',
          'then build or install the module for that kernel',
        ),
        blocksRebootOf: [name],
        owners: [name],
      },
    );
  }
}
