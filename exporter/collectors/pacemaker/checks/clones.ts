import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import { findResourceById } from '../lookup.ts';
import {
  createRebootWouldDuplicateProblem,
  createRebootWouldStopProblem,
} from '../problems/reboot.ts';
import {
  getCompleteRebootSimulation,
  isKnownHarm,
  isRebootSimulationAwaited,
} from '../reboot-simulation.ts';
import { createFailureObstacle, isCloned } from '../resource-status.ts';
import {
  explainReplicas,
  listNodesNotReplicating,
  listWorkingNodes,
} from '../services/databases.ts';
import {
  LEVEL_AND_TEXT_BY_STATUS_KIND,
  type ServiceWithStatus,
} from '../services/services.ts';
import type {
  PacemakerResource,
  PacemakerState,
  SimulatedResourceRisk,
} from '../state.ts';
import * as checks from './resources.ts';

/**
 * Reports the risks that pacemaker-status found by simulating the cluster: resources that a
 * node's reboot would stop or start twice, and clones that are degraded or not interleaved.
 */
export function findRebootRiskAndCloneProblems(
  state: PacemakerState,
  services: readonly ServiceWithStatus[],
): Problem[] {
  // An outage usually has the same cause as the degraded clone. The other problems of a service
  // have a longer delay, and must not hide it.
  const withOwnProblem = new Set(
    services.flatMap(({ resources, status }) => {
      const { level } = LEVEL_AND_TEXT_BY_STATUS_KIND[status.kind];
      return level === 'bad' ? resources.map(({ id }) => id) : [];
    }),
  );
  const isRedundant = ({ kind, resource }: SimulatedResourceRisk): boolean =>
    (kind === 'failed' || kind === 'unfit') && withOwnProblem.has(resource);
  return [
    ...(state.findings ?? [])
      .filter((finding) => !isRedundant(finding))
      .flatMap((finding) => reportFinding(finding, state) ?? []),
    ...state.resources.flatMap((resource) => reportReplicas(resource, state)),
  ];
}

/** Reports each replica that does not replicate. As a lost instance, it forbids the loss of another. */
const reportReplicas = (
  resource: PacemakerResource,
  state: PacemakerState,
): Problem[] =>
  listNodesNotReplicating(resource, state).map((node) => {
    const { text: cause, command } = explainReplicas(resource, [node], state);
    return createProblem(
      checks.PacemakerCloneDegraded.notReplicating,
      { resource: resource.id, node },
      { cause, command, blocksRebootOf: listWorkingNodes(resource, state) },
    );
  });

function reportFinding(
  finding: SimulatedResourceRisk,
  state: PacemakerState,
): Problem | undefined {
  const { kind, resource, node, otherNode } = finding;
  // The harm of a reboot can have ended with the change that the helper has yet to simulate.
  if (state.isSimulationPending && (kind === 'twin' || kind === 'stops'))
    return undefined;
  switch (kind) {
    case 'twin':
      return createRebootWouldDuplicateProblem(resource, node, otherNode);
    case 'stops': {
      // This finding comes from a single transition, and a later one can start the resource.
      const risks = getCompleteRebootSimulation(state)?.risks;
      const isRefuted = risks?.every(
        (risk) => risk.resource !== resource || !isKnownHarm(risk),
      );
      if (isRefuted) return undefined;
      const problem = createRebootWouldStopProblem(resource, node);
      return isRebootSimulationAwaited(state)
        ? { ...problem, blocksRebootOf: [] }
        : problem;
    }
    case 'restart': {
      const clone = findResourceById(state, resource)?.clone;
      return createProblem(
        checks.PacemakerCloneNotInterleaved,
        { resource },
        {
          cause: 'it is ordered after another clone, and interleave is not true',
          command: sh`crm_resource --resource ${clone} --meta --set-parameter interleave --parameter-value true   # stops and moves nothing`,
        },
      );
    }
    case 'failed':
    case 'unfit':
      return reportDegradedClone(kind, finding, state);
    case 'unrecognized':
      return undefined;
  }
}

function reportDegradedClone(
  kind: 'failed' | 'unfit',
  { resource, node }: SimulatedResourceRisk,
  state: PacemakerState,
): Problem | undefined {
  const found = findResourceById(state, resource);
  // The helper also reports a plain resource that it sees in the middle of its recovery.
  if (!found || !isCloned(found)) return undefined;
  // The status can be newer than the simulation.
  const instance = found.active.find((each) => each.node === node);
  const stillApplies = kind === 'failed' ? !instance : instance && !instance.promoted;
  if (!stillApplies || instance?.failed || found.starting.includes(node))
    return undefined;
  const obstacle =
    kind === 'failed'
      ? createFailureObstacle(state, resource, node)
      : { kind, name: resource, nodes: [node] };
  const { text, command } = explainObstacleWithNextStep(obstacle);
  return createProblem(
    checks.PacemakerCloneDegraded[kind === 'failed' ? 'stopped' : 'unpromoted'],
    { resource, node },
    { cause: text, command },
  );
}
