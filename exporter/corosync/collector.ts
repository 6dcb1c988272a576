import type { Collector } from '../collectors/collector.ts';
import { configMetrics } from '../collectors/config/metrics.ts';
import {
  findFailedReload,
  findLocalNodeMissingFromNodelist,
  findNodesWithDifferingConfig,
  findUnappliedConfigAndCertChanges,
} from '../collectors/config/problems.ts';
import { cpgMetrics } from '../collectors/cpg/metrics.ts';
import { findCpgGroupsMissingAMember } from '../collectors/cpg/problems/cpg-groups.ts';
import { findUncontrolledDlmLockspaces } from '../collectors/cpg/problems/dlm-lockspaces.ts';
import { networkMetrics } from '../collectors/links/metrics.ts';
import { findLinksSharingAnInterface } from '../collectors/links/problems/link-interfaces.ts';
import {
  findDegradedLinks,
  findNodesDroppingOut,
} from '../collectors/links/problems/link-quality.ts';
import { findDownLinks, findFaultyRings } from '../collectors/links/problems/links.ts';
import {
  findPacketLoss,
  findSchedulingDelays,
} from '../collectors/links/problems/totem.ts';
import { type CheckDefinition, listCheckDefinitionsInModule } from '../model/check.ts';
import type { Problem } from '../model/problem.ts';
import type { ResourceManagerState } from '../model/service.ts';
import { rebootLockMetrics } from '../reboot/metrics.ts';
import * as checks from './checks.ts';
import { ipcConnectionMetrics } from './metrics/connections.ts';
import { corosyncDaemonMetrics } from './metrics/daemon.ts';
import { membershipMetrics } from './metrics/membership.ts';
import { defineMetricsForStatsMapKeys } from './metrics/stats.ts';
import { votequorumMetrics } from './metrics/votequorum.ts';
import {
  findCorosyncAvailabilityProblems,
  findUnwritableStateDirs,
} from './problems/daemon.ts';
import {
  findDuplicateNodes,
  findOfflineNodes,
  findRebootLockHeldProblem,
  findRecentNodeFailures,
  findUnresponsiveMembers,
} from './problems/nodes.ts';
import { findQuorumLoss } from './problems/quorum-loss.ts';
import {
  findLowExpectedVotes,
  findNodesNeededForQuorum,
  findQdeviceProblems,
  findSplitBrainRisks,
} from './problems/votes.ts';
import type { CorosyncState } from './state.ts';

type ProblemFinder = (
  state: CorosyncState,
  manager: ResourceManagerState,
) => Iterable<Problem>;

/**
 * The functions that run Corosync's health checks. Problems of equal severity are shown in
 * this order, so likely causes come first.
 */
const PROBLEM_FINDERS: readonly ProblemFinder[] = [
  findCorosyncAvailabilityProblems,
  findLocalNodeMissingFromNodelist,
  findQuorumLoss,
  findUnresponsiveMembers,
  findSplitBrainRisks,
  findUnwritableStateDirs,
  findOfflineNodes,
  findNodesDroppingOut,
  findQdeviceProblems,
  findLowExpectedVotes,
  findNodesNeededForQuorum,
  findDegradedLinks,
  findDownLinks,
  findFaultyRings,
  findSchedulingDelays,
  findPacketLoss,
  findCpgGroupsMissingAMember,
  findUncontrolledDlmLockspaces,
  findRebootLockHeldProblem,
  findFailedReload,
  findNodesWithDifferingConfig,
  findUnappliedConfigAndCertChanges,
  findLinksSharingAnInterface,
  findDuplicateNodes,
  findRecentNodeFailures,
];

/** Provides the metrics and health checks of Corosync itself. */
export const corosyncCollector: Collector = {
  name: 'corosync',
  metrics: [
    ...corosyncDaemonMetrics,
    ...ipcConnectionMetrics,
    ...membershipMetrics,
    ...votequorumMetrics,
    ...networkMetrics,
    ...cpgMetrics,
    ...configMetrics,
    ...rebootLockMetrics,
  ],
  discoverMetrics: defineMetricsForStatsMapKeys,
  checks: listCheckDefinitionsInModule(checks),
  findProblems: (state, manager) =>
    PROBLEM_FINDERS.flatMap((find) => [...find(state, manager)]),
  findUnknownChecks: (state) => [...findUnknownChecks(state)],
  listSubjects,
};

/**
 * Lists the Corosync health checks that cannot be evaluated, because the data that they need
 * is missing from the snapshot. Each part of a snapshot is read separately, and can be
 * missing on its own.
 */
function* findUnknownChecks(state: CorosyncState): Iterable<CheckDefinition> {
  if (state.votes === undefined) {
    yield checks.CorosyncQdeviceNotVoting;
    yield checks.CorosyncExpectedVotesTooLow;
    yield checks.CorosyncOneVoteFromQuorumLoss;
    yield checks.CorosyncSplitBrainRisk;
  }
  if (state.members === undefined || state.configuration === undefined)
    yield checks.CorosyncNodeMissing;
  if (state.links === undefined) {
    yield checks.CorosyncNodeUnresponsive;
    yield checks.CorosyncLinkDown.pair;
    yield checks.CorosyncLinkSlow.pair;
    yield checks.CorosyncLinkMtuMismatch.pair;
    yield checks.CorosyncNodeDroppingOut;
  }
  if (state.totem === undefined) {
    yield checks.CorosyncNetworkTrouble.unlocated;
    yield checks.CorosyncRingFaulty;
  }
  if (state.linkInterfaces === undefined)
    yield checks.CorosyncLinksShareInterface.single;
  if (state.groups === undefined) yield checks.CorosyncCpgGroupIncomplete;
  if (state.uncontrolledDlmLockspaces === undefined)
    yield checks.CorosyncDlmLockspaceUncontrolled;
  if (!state.configurationConfirmed) {
    yield checks.CorosyncNodeNotConfigured;
    yield checks.CorosyncConfigReloadFailed;
    yield checks.CorosyncConfigDiffers;
  }
  // An exporter that restarts sends no report for a moment.
  if (state.members?.some((id) => !(id in state.peerReports)))
    yield checks.CorosyncConfigDiffers;
  // The state directory is checked together with the files.
  if (state.pendingChanges === undefined) {
    yield checks.CorosyncCannotWrite;
    yield checks.CorosyncConfigNotLoaded;
    yield checks.CorosyncQdeviceCertificatesNotLoaded;
  } else if (state.isConfigFileUnknown) yield checks.CorosyncConfigNotLoaded;
}

/**
 * Lists the link numbers, ring numbers and CPG group names to which an entry under `checks`
 * in exporter.yml can refer.
 */
function listSubjects({
  configuration,
  groups = [],
}: CorosyncState): readonly string[] {
  const numbers = (configuration?.nodes ?? []).flatMap(({ links }) =>
    links.map(({ number }) => number),
  );
  return [...new Set(numbers)].map(String).concat(groups.map(({ name }) => name));
}
