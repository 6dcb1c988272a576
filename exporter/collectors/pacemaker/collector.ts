import { listChecks } from '../../model/check.ts';
import { createProblem, type Problem } from '../../model/problem.ts';
import type { ResourceManager } from '../../model/service.ts';
import type { Collector } from '../collector.ts';
import { getLocalNodeName } from '../corosync/config.ts';
import { getReadingValue, reportMissingHelper } from '../corosync/daemon.ts';
import { reportOutdatedHelper } from '../helper-problems.ts';
import { assessPacemaker, createClusterContext } from './assessment.ts';
import * as checks from './checks.ts';
import { openHelperOutput, requestRefresh } from './helper-client.ts';
import { listResourceNames } from './lookup.ts';
import { pacemakerMetrics } from './metrics.ts';
import { findFenceRace } from './problems/fencing.ts';
import { findJoiningNodes } from './problems/nodes.ts';
import { findRepeatedFailures } from './problems/resources.ts';
import { findLostSbdDevices, findNodesWithoutSbd } from './problems/sbd.ts';
import { PACEMAKER_DAEMON, PacemakerReader } from './reader.ts';
import type { PacemakerCluster } from './state.ts';
import { findUnknownChecks } from './unknown-checks.ts';

/** Monitors Pacemaker and SBD through the files of the helper pacemaker-status. */
export const pacemakerCollector: Collector<PacemakerCluster> = {
  name: 'pacemaker',
  metrics: pacemakerMetrics,
  checks: listChecks(checks),
  createReader: ({ attributes, onChange }) =>
    new PacemakerReader(
      openHelperOutput(undefined, onChange),
      attributes,
      requestRefresh,
    ),
  findProblems,
  findUnknownChecks,
  describeServices,
  listSubjects,
};

function* findProblems(cluster: PacemakerCluster): Iterable<Problem> {
  yield* findNodesWithoutSbd(cluster);
  yield* findLostSbdDevices(cluster);
  if (cluster.pacemaker === 'silent') yield reportUnresponsive(cluster);
  if (cluster.pacemaker === 'unwatched')
    yield reportMissingHelper(PACEMAKER_DAEMON, cluster);

  const state = getReadingValue(cluster.pacemaker);
  if (state === undefined) return;
  if (state.isHelperOutdated) {
    const node = getLocalNodeName(cluster);
    yield reportOutdatedHelper('pacemaker-status', PACEMAKER_DAEMON.helper, node);
  }
  // These three also depend on Corosync or on the time, so the assessment cannot cache them.
  yield* findJoiningNodes(state, cluster);
  yield* findFenceRace(state, cluster);
  yield* findRepeatedFailures(state, cluster.time);
  yield* assessPacemaker(state, createClusterContext(state, cluster)).problems;
}

const reportUnresponsive = (cluster: PacemakerCluster): Problem =>
  createProblem(
    checks.PacemakerDown,
    { node: getLocalNodeName(cluster) },
    {
      cause:
        'there is no current status, so Pacemaker or its helper is stopped, starting or frozen',
      command: `systemctl status ${PACEMAKER_DAEMON.service} ${PACEMAKER_DAEMON.helper}`,
    },
  );

function describeServices(cluster: PacemakerCluster): ResourceManager | undefined {
  const state = getReadingValue(cluster.pacemaker);
  return state && assessPacemaker(state, createClusterContext(state, cluster)).manager;
}

/**
 * Lists the names that can appear as label values of Pacemaker problems: resources, nodes,
 * SBD devices, Pacemaker itself and its helper program. Unlike `describeServices()`, it
 * includes fence devices and nodes removed from corosync.conf.
 */
function listSubjects({ pacemaker, sbd = [] }: PacemakerCluster): string[] {
  const { resources = [], nodes = [] } = getReadingValue(pacemaker) ?? {};
  return [
    PACEMAKER_DAEMON.name,
    'pacemaker-status',
    ...resources.flatMap(listResourceNames),
    ...nodes.map(({ name }) => name),
    ...sbd.map(({ device }) => device),
  ];
}
