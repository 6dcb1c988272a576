import { getLocalNodeName } from '../../corosync/config.ts';
import { listCheckDefinitionsInModule } from '../../model/check.ts';
import { getStatusIfAvailable } from '../../model/component.ts';
import { createProblem, type Problem } from '../../model/problem.ts';
import type { ResourceManagerState } from '../../model/service.ts';
import type { Collector } from '../collector.ts';
import { createMissingStatusHelperProblem, detectDaemon } from '../daemon.ts';
import { createOutdatedStatusHelperProblem } from '../helper-problems.ts';
import {
  evaluateServicesAndProblems,
  getPeerFailoverPredictionsAndRemovedNodes,
} from './assessment.ts';
import * as checks from './checks.ts';
import {
  createSettingsReportReader,
  createStatusFileReader,
  requestPacemakerStatusRefresh,
} from './helper-client.ts';
import { listResourceAndParentIds } from './lookup.ts';
import { pacemakerMetrics } from './metrics.ts';
import { findFenceRace } from './problems/fencing.ts';
import { findJoiningNodeProblems } from './problems/nodes.ts';
import { findRepeatedFailures } from './problems/resources.ts';
import { findLostSbdDevices, findNodesWithoutSbd } from './problems/sbd.ts';
import { findContradictorySettings } from './problems/settings.ts';
import { PACEMAKER_DAEMON_IDENTIFIERS, PacemakerStatusReader } from './reader.ts';
import type { CorosyncStateWithPacemaker } from './state.ts';
import { listPacemakerChecksLackingData } from './unknown-checks.ts';

/** Monitors Pacemaker and SBD through the files of the helper pacemaker-status. */
export const pacemakerCollector: Collector<CorosyncStateWithPacemaker> = {
  name: 'pacemaker',
  metrics: pacemakerMetrics,
  checks: listCheckDefinitionsInModule(checks),
  createReader: ({ attributes, onChange }) =>
    new PacemakerStatusReader(
      createStatusFileReader(undefined, onChange),
      attributes,
      requestPacemakerStatusRefresh,
      createSettingsReportReader(),
    ),
  detectComponent: (corosync) => detectDaemon(PACEMAKER_DAEMON_IDENTIFIERS, corosync),
  findProblems,
  findUnknownChecks: listPacemakerChecksLackingData,
  describeServices,
  listSubjects,
};

function* findProblems(cluster: CorosyncStateWithPacemaker): Iterable<Problem> {
  yield* findNodesWithoutSbd(cluster);
  yield* findLostSbdDevices(cluster);
  if (cluster.pacemaker.noStatusReason === 'silent') yield reportUnresponsive(cluster);
  if (cluster.pacemaker.noStatusReason === 'unwatched')
    yield createMissingStatusHelperProblem(PACEMAKER_DAEMON_IDENTIFIERS, cluster);

  const state = getStatusIfAvailable(cluster.pacemaker);
  if (state === undefined) return;
  if (state.isHelperOutdated) {
    const node = getLocalNodeName(cluster);
    yield createOutdatedStatusHelperProblem(
      'pacemaker-status',
      PACEMAKER_DAEMON_IDENTIFIERS.helper,
      node,
    );
  }
  // These also depend on Corosync or on the time, so the assessment cannot cache them.
  yield* findJoiningNodeProblems(state, cluster);
  yield* findFenceRace(state, cluster);
  yield* findRepeatedFailures(state, cluster.time);
  yield* findContradictorySettings(state, cluster);
  yield* evaluateServicesAndProblems(
    state,
    getPeerFailoverPredictionsAndRemovedNodes(state, cluster),
  ).problems;
}

const reportUnresponsive = (cluster: CorosyncStateWithPacemaker): Problem =>
  createProblem(
    checks.PacemakerDown,
    { node: getLocalNodeName(cluster) },
    {
      cause:
        'there is no current status, so Pacemaker or its helper is stopped, starting or frozen',
      command: `systemctl status ${PACEMAKER_DAEMON_IDENTIFIERS.service} ${PACEMAKER_DAEMON_IDENTIFIERS.helper}`,
    },
  );

function describeServices(
  cluster: CorosyncStateWithPacemaker,
): ResourceManagerState | undefined {
  const state = getStatusIfAvailable(cluster.pacemaker);
  return (
    state &&
    evaluateServicesAndProblems(
      state,
      getPeerFailoverPredictionsAndRemovedNodes(state, cluster),
    ).manager
  );
}

/**
 * Lists the names that can appear as label values of Pacemaker problems: resources, nodes,
 * SBD devices, Pacemaker itself and its helper program. Unlike `describeServices()`, it
 * includes fence devices and nodes removed from corosync.conf.
 */
function listSubjects({ pacemaker, sbd = [] }: CorosyncStateWithPacemaker): string[] {
  const { resources = [], nodes = [] } = getStatusIfAvailable(pacemaker) ?? {};
  return [
    PACEMAKER_DAEMON_IDENTIFIERS.name,
    'pacemaker-status',
    ...resources.flatMap(listResourceAndParentIds),
    ...nodes.map(({ name }) => name),
    ...sbd.map(({ device }) => device),
  ];
}
