import { CheckList } from '../../../model/check-finder.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { MINUTE_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import { findResourceById } from '../lookup.ts';
import {
  createFailureObstacle,
  isCloned,
  listInstanceFailures,
} from '../resource-status.ts';
import type { ServiceAssessment } from '../services/assessment.ts';
import {
  explainReplicas,
  listNodesNotReplicating,
  listWorkingNodes,
} from '../services/databases.ts';
import { LEVEL_AND_TEXT_BY_STATUS_KIND } from '../services/services.ts';
import type {
  PacemakerResource,
  PacemakerState,
  SimulatedResourceRisk,
} from '../state.ts';
import { allowForExpiry } from './expiry.ts';
import type { PacemakerCheckInputs } from './inputs.ts';
import { createServiceDetailsReader } from './service-details.ts';

/** The checks of clones. */
export const cloneChecks = new CheckList<PacemakerCheckInputs>();

/** Fails when a clone that depends on another clone is not interleaved. */
export const PacemakerCloneNotInterleaved = cloneChecks.define({
  id: 'PacemakerCloneNotInterleaved',
  severity: 'info',
  labels: ['resource'],
  summary: 'The clone of {resource} is not interleaved',
  impact: 'It restarts on all nodes whenever one node rejoins.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'The clone starts again by itself, and the approval lists its restart.',
  },
  needs: ['assessment'],
  needsToResolve: ['simulation'],
  find: ({ assessment }) => findCloneProblems(assessment),
});

/** Fails when one instance of a clone has failed, is stopped, cannot be promoted or does not replicate, while the others work. */
export const PacemakerCloneDegraded = cloneChecks.defineVariants(
  {
    id: 'PacemakerCloneDegraded',
    followsAbsenceOf: 'node',
    severity: 'warning',
    forSeconds: 5 * MINUTE_SECONDS,
    labels: ['resource', 'node'],
    impact: 'The other instances continue, with less redundancy.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: {
      kind: 'none',
      because:
        'PacemakerRebootUnsafe refuses the nodes whose reboot would stop a second instance.',
    },
    needs: ['assessment'],
    needsToResolve: ['simulation'],
    find: ({ assessment }) => findCloneProblems(assessment),
  },
  {
    stopped: {
      summary: '{resource} is not running on {node}',
    },
    unpromoted: {
      summary: '{resource} is not promoted on {node}',
    },
    failed: {
      // During a planned start or stop, crm_mon can also show a failure that is over.
      summary: '{resource} is marked as failed on {node}',
      rebootRefusal: {
        nodes: { chosenByProblem: 'the nodes that run {resource}' },
        kind: 'harmful',
        permanent: false,
      },
    },
    notReplicating: {
      summary: '{resource} is not replicating on {node}',
      impact:
        'This replica cannot take over, and synchronous commits can hang if another one stops.',
      rebootRefusal: {
        nodes: { chosenByProblem: 'the nodes with a working instance of {resource}' },
        kind: 'harmful',
        permanent: false,
      },
    },
  },
);

/** Reports the clones that are degraded or not interleaved. */
export const findCloneProblems: (assessment: ServiceAssessment) => readonly Problem[] =
  memoizeFinder((assessment) => {
    const { state } = assessment;
    return allowForExpiry(state, [
      ...findFailedInstances(assessment),
      ...reportFindings(assessment),
      ...state.resources.flatMap((resource) => reportReplicas(resource, state)),
    ]);
  });

/** Reports the failed instances of the services that work, or are starting. */
function* findFailedInstances(assessment: ServiceAssessment): Iterable<Problem> {
  const { state, services } = assessment;
  const readDetails = createServiceDetailsReader(assessment);
  for (const service of services) {
    const { kind, isDegraded } = service.status;
    const isStarting = kind === 'starting' || kind === 'moving';
    if (kind !== 'degraded' && !(isStarting && isDegraded)) continue;
    const { blocksRebootOf, forSeconds } = readDetails(service);
    for (const failure of service.resources.flatMap((each) =>
      listInstanceFailures(each, state),
    )) {
      const { text: cause, command } = explainObstacleWithNextStep(failure);
      yield createProblem(
        PacemakerCloneDegraded.failed,
        { resource: `${failure.name}`, node: `${failure.nodes}` },
        { cause, command, blocksRebootOf, forSeconds },
      );
    }
  }
}

/** Reports what pacemaker-status has found about clones by simulating the cluster. */
function reportFindings({ state, services }: ServiceAssessment): Problem[] {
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
  return (state.findings ?? [])
    .filter((finding) => !isRedundant(finding))
    .flatMap((finding) => reportFinding(finding, state) ?? []);
}

/** Reports each replica that does not replicate. As a lost instance, it forbids the loss of another. */
const reportReplicas = (
  resource: PacemakerResource,
  state: PacemakerState,
): Problem[] =>
  listNodesNotReplicating(resource, state).map((node) => {
    const { text: cause, command } = explainReplicas(resource, [node], state);
    return createProblem(
      PacemakerCloneDegraded.notReplicating,
      { resource: resource.id, node },
      { cause, command, blocksRebootOf: listWorkingNodes(resource, state) },
    );
  });

function reportFinding(
  finding: SimulatedResourceRisk,
  state: PacemakerState,
): Problem | undefined {
  const { kind, resource } = finding;
  switch (kind) {
    case 'restart': {
      const clone = findResourceById(state, resource)?.clone;
      return createProblem(
        PacemakerCloneNotInterleaved,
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
    // The checks of reboots report the first two.
    case 'twin':
    case 'stops':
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
    PacemakerCloneDegraded[kind === 'failed' ? 'stopped' : 'unpromoted'],
    { resource, node },
    { cause: text, command },
  );
}
