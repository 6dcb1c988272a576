import { createCheckDefiners } from '../../model/check-finder.ts';
import { createProblem } from '../../model/problem.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../util/time.ts';
import {
  CorosyncExporterHelperMissing,
  CorosyncExporterHelperOutdated,
} from '../common-checks.ts';
import {
  explainMissingStatusHelper,
  findIncompatibleHelper,
} from '../helper-problems.ts';
import type { DrbdCheckInputs } from './checks/inputs.ts';
import { findNextKernelProblems, reportModuleFault } from './checks/module.ts';
import {
  findMismatchedReplicas,
  findOldReplicas,
  findSplitBrains,
} from './checks/replicas.ts';
import {
  findBlockedPrimaries,
  findBlockedSecondaries,
  findQuorumRisks,
  findSingleReplicas,
  findVolumesWithoutData,
} from './checks/resources.ts';

const HELPER_UNIT = 'corosync-exporter-drbd';

const { defineCheck, defineCheckVariants } = createCheckDefiners<DrbdCheckInputs>();

/**
 * Health check that fails when no replica of a DRBD volume is known to have all of its data,
 * because none is up to date or a split brain is possible.
 */
export const DrbdNoCompleteCopy = defineCheckVariants(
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

/** Fails when DRBD suspends or fails I/O on the primary. */
export const DrbdBlocked = defineCheck({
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

/** Fails when the local secondary could not become primary. */
export const DrbdCannotPromote = defineCheck({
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

/**
 * Health check that fails when a DRBD resource would lose DRBD's own quorum if one more node
 * failed.
 */
export const DrbdQuorumAtRisk = defineCheck({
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

/** Fails when a volume that is in use has only one replica. */
export const DrbdSingleReplica = defineCheck({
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

/** Fails when a replica is not up to date, and no resync is making progress. */
export const DrbdCopyOld = defineCheckVariants(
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

/** Fails when an online verification has found blocks that differ between up-to-date replicas. */
export const DrbdReplicaMismatch = defineCheck({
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

/**
 * Health check that fails when the DRBD module is loaded on the local node, but DRBD's status
 * cannot be read.
 */
export const DrbdDown = defineCheck({
  id: 'DrbdDown',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'The status of DRBD on {node} is unknown',
  impact: 'It is unknown whether the replicas on {node} are up to date.',
  perInstance: true,
  rebootRefusal: { nodes: 'all', kind: 'unknown', permanent: false },
  needs: ['isResponding', 'localNode'],
  find: function* ({ isResponding, localNode }, check) {
    if (isResponding) return;
    yield createProblem(
      check,
      { node: localNode },
      {
        cause: `the DRBD module is loaded, but ${HELPER_UNIT} has published no current status`,
        command: `timeout 5 drbdsetup status   # if that responds, check ${HELPER_UNIT}`,
      },
    );
  },
});

/** Fails when the DRBD module is loaded, but its helper publishes nothing. */
export const DrbdHelperMissing = defineCheck({
  ...CorosyncExporterHelperMissing,
  needs: ['hasHelper', 'localNode'],
  find: function* ({ hasHelper, localNode }, check) {
    if (hasHelper) return;
    yield createProblem(
      check,
      { software: 'DRBD', node: localNode },
      {
        ...explainMissingStatusHelper(HELPER_UNIT),
        blocksRebootOf: 'all',
      },
    );
  },
});

/** Fails when the exporter does not understand the output of drbd-status. */
export const DrbdHelperOutdated = defineCheck({
  ...CorosyncExporterHelperOutdated,
  needs: ['isHelperCompatible', 'localNode'],
  find: ({ isHelperCompatible, localNode }, check) =>
    findIncompatibleHelper(
      { program: 'drbd-status', unit: HELPER_UNIT },
      { isHelperCompatible, localNodeName: localNode },
      check,
    ),
});

/** Fails when DRBD is configured on the local node, but its kernel has no suitable module. */
export const DrbdCannotStart = defineCheck({
  id: 'DrbdCannotStart',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'DRBD cannot start on {node}',
  impact:
    'The replicas on {node} receive no writes, and services that use them cannot fail over to {node}.',
  rebootRefusal: {
    nodes: 'node',
    kind: 'unknown',
    permanent: true,
    wayOut:
      'Install the DRBD module for the kernel that {node} boots next. If the reboot is to load that module, repeat the command with --accept-unknown.',
  },
  needs: ['localNode'],
  uses: ['drbdModuleFault'],
  find: ({ drbdModuleFault, localNode }, check) =>
    drbdModuleFault ? [reportModuleFault(drbdModuleFault, localNode, check)] : [],
});

/** Fails when the kernel that a node would boot next lacks the DRBD module that is running now. */
export const DrbdKernelModuleMissing = defineCheck({
  id: 'DrbdKernelModuleMissing',
  severity: 'warning',
  forSeconds: 5 * MINUTE_SECONDS,
  labels: ['node'],
  summary: 'The next kernel of {node} lacks DRBD',
  impact: 'After a reboot, the replicas on {node} would be unavailable.',
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: true },
  needs: ['currentReports', 'configuration', 'localNode'],
  find: ({ currentReports: peerReports, configuration, localNode }, check) =>
    findNextKernelProblems({ peerReports, configuration }, localNode, check),
});
