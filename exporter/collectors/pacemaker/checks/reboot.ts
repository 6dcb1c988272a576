import { CheckList } from '../../../model/check-finder.ts';
import type { NextStep } from '../../../model/next-step.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import { findNodeByName, findResourceById } from '../lookup.ts';
import {
  getCompleteRebootSimulation,
  isKnownHarm,
  isRebootSimulationAwaited,
} from '../reboot-simulation.ts';
import { findUnmanagedDependentBlockingStop } from '../resource-status.ts';
import type { ServiceAssessment } from '../services/assessment.ts';
import { listResourcesOnNode } from '../services/failover.ts';
import { findFencingObstacle, isCertain } from '../services/fencing.ts';
import type { ServiceWithStatus } from '../services/services.ts';
import type { PacemakerState, RebootRisk } from '../state.ts';
import { findCloneProblems } from './clones.ts';
import { allowForExpiry } from './expiry.ts';
import type { PacemakerCheckInputs } from './inputs.ts';
import { findServiceProblems } from './services.ts';

/** The checks of what the reboot of a node would break. */
export const rebootChecks = new CheckList<PacemakerCheckInputs>();

/** Fails when a reboot of a node in maintenance would start one of its resources a second time. */
export const PacemakerRebootWouldDuplicateResource = rebootChecks.define({
  id: 'PacemakerRebootWouldDuplicateResource',
  severity: 'info',
  labels: ['resource', 'node'],
  summary: 'Rebooting {node} would run {resource} twice',
  impact: 'Both instances could write to the same data, so the reboot is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: true },
  needs: ['assessment'],
  needsToResolve: ['simulation'],
  find: ({ assessment }) => findRebootProblems(assessment),
});

/** Fails when a clean shutdown of a node would stop a resource in the whole cluster. */
export const PacemakerRebootWouldStopResource = rebootChecks.define({
  id: 'PacemakerRebootWouldStopResource',
  followsAbsenceOf: 'anyNode',
  severity: 'info',
  labels: ['resource', 'node'],
  summary: 'Rebooting {node} would stop {resource}',
  impact:
    'The resource would be down until the node returns, so the reboot is refused.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: 'node',
    kind: 'harmful',
    permanent: true,
    wayOut:
      'Let {resource} run on another node, pin it to its node with a constraint, or stop it for the reboot.',
  },
  needs: ['assessment'],
  needsToResolve: ['simulation'],
  find: ({ assessment }) => findRebootProblems(assessment),
});

/**
 * Health check that fails when a node's shutdown would hang or the node cannot be fenced, or
 * when its reboot would leave a resource down afterwards, have an unknown effect on one, or
 * stop another instance of a degraded clone. PacemakerRebootWouldStopResource covers an
 * outage that ends when the node returns.
 */
export const PacemakerRebootUnsafe = rebootChecks.defineVariants(
  {
    id: 'PacemakerRebootUnsafe',
    severity: 'info',
    labels: ['resource', 'node'],
    impact: 'The reboot of {node} is refused.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { nodes: 'node', kind: 'harmful', permanent: true },
    needs: ['assessment'],
    needsToResolve: ['simulation'],
    find: ({ assessment }) => findRebootProblems(assessment),
  },
  {
    hangs: {
      labels: ['node'],
      summary: 'The shutdown of {node} would hang',
    },
    fences: {
      labels: ['node'],
      summary: 'Rebooting {node} would cause a fencing',
    },
    remainsDown: { summary: '{resource} would not start again' },
    uncertain: {
      summary: 'Rebooting {node} might stop {resource}',
      rebootRefusal: { nodes: 'node', kind: 'unknown', permanent: true },
    },
    degraded: {
      summary: '{resource} would lose a second instance',
      impact:
        'The application could lose its own quorum, which Pacemaker cannot see, so the reboot is refused.',
    },
    unfenceable: {
      labels: ['node'],
      summary: '{node} cannot be fenced',
      impact:
        'A failed stop during its shutdown could not be recovered, so the reboot is refused.',
    },
  },
);

const findRebootProblems: (assessment: ServiceAssessment) => readonly Problem[] =
  memoizeFinder((assessment) => {
    const { state, services } = assessment;
    const findings = [...allowForExpiry(state, reportFindings(state))];
    const reported = [
      ...findings,
      ...findCloneProblems(assessment),
      ...findServiceProblems(assessment),
    ];
    return [
      ...findings,
      ...allowForExpiry(state, reportSimulatedReboot(state, services, reported)),
    ];
  });

/**
 * Reports the resources that a node's reboot would stop or start twice, as pacemaker-status has
 * found by simulating the cluster.
 */
function* reportFindings(state: PacemakerState): Iterable<Problem> {
  // The harm of a reboot can have ended with the change that the helper has yet to simulate.
  if (state.isSimulationPending) return;
  for (const { kind, resource, node, otherNode } of state.findings ?? []) {
    if (kind === 'twin')
      yield createRebootWouldDuplicateProblem(resource, node, otherNode);
    if (kind !== 'stops') continue;
    // This finding comes from a single transition, and a later one can start the resource.
    const isRefuted = getCompleteRebootSimulation(state)?.risks.every(
      (risk) => risk.resource !== resource || !isKnownHarm(risk),
    );
    if (isRefuted) continue;
    const problem = createRebootWouldStopProblem(resource, node);
    yield isRebootSimulationAwaited(state)
      ? { ...problem, blocksRebootOf: [] }
      : problem;
  }
}

/**
 * Reports what the simulated reboot of the local node would break. A resource is skipped if
 * one of the `reported` problems already forbids that reboot because of it.
 */
function* reportSimulatedReboot(
  state: PacemakerState,
  services: readonly ServiceWithStatus[],
  reported: readonly Problem[],
): Iterable<Problem> {
  if (state.reboot === undefined) return;
  const { node } = state.reboot;
  // The risks of an earlier status may have ended. A reboot is refused until that is known.
  const risks = state.isSimulationPending ? [] : state.reboot.risks;
  const refusing = reported.filter(
    ({ blocksRebootOf }) =>
      typeof blocksRebootOf !== 'string' && blocksRebootOf.includes(node),
  );
  // The operator can accept what is unknown, or a loss of quorum, so neither may hide a harm.
  const blocking = refusing.filter(
    ({ check, followsFromQuorumLoss }) =>
      check.rebootRefusal.kind !== 'unknown' && !followsFromQuorumLoss,
  );
  const refusedServices = new Set(refusing.map(({ labels }) => labels.resource));
  const covered = new Set(blocking.map(({ labels }) => labels.resource));
  const serviceByResource = new Map(
    services.flatMap((service) => service.resources.map(({ id }) => [id, service])),
  );
  const uncertain = risks.filter((risk) => !isKnownHarm(risk));
  for (const risk of [...risks.filter(isKnownHarm), ...uncertain]) {
    const service = serviceByResource.get(risk.resource);
    if (covered.has(risk.resource) || (service && covered.has(service.name))) continue;
    // The operator has accepted this outage, and the approval names the service.
    const isAccepted = service?.status.pinnedNodes?.includes(node);
    // Without a failover prediction, the service may be pinned. Its own problem refuses.
    const mayBeAccepted =
      refusedServices.has(service?.name) && !service?.status.isQuorumUnknown;
    if (risk.kind === 'pinned' && (isAccepted || mayBeAccepted)) continue;
    covered.add(risk.resource);
    yield reportRisk(risk, node, state);
  }
  if (blocking.length === 0) yield* findUnfenceableNode(node, state);
}

/** Reports that a resource would be down while a node reboots. */
const createRebootWouldStopProblem = (resource: string, node: string): Problem =>
  createProblem(
    PacemakerRebootWouldStopResource,
    { resource, node },
    {
      cause: `after a shutdown of ${node}, Pacemaker would not run it on any node`,
      command: showConstraints(resource),
      owners: [node],
    },
  );

/** Reports that a resource would start on `otherNode` without a stop on the rebooted node. */
const createRebootWouldDuplicateProblem = (
  resource: string,
  node: string,
  otherNode: string,
): Problem =>
  createProblem(
    PacemakerRebootWouldDuplicateResource,
    { resource, node },
    {
      cause: `${resource} is unmanaged on ${node}, so Pacemaker would start it on ${otherNode} without stopping it first`,
      command: explainObstacleWithNextStep({ kind: 'maintenance', nodes: [node] })
        .command,
      owners: [node],
    },
  );

const showConstraints = (resource: string): string =>
  sh`crm_resource --constraints --resource ${resource}   # shows its dependencies`;

function reportRisk(
  { kind, resource, otherNode, attribute }: RebootRisk,
  node: string,
  state: PacemakerState,
): Problem {
  const variants = PacemakerRebootUnsafe;
  const report = (
    variant: 'remainsDown' | 'degraded',
    cause: string,
    command: NextStep,
  ): Problem =>
    createProblem(
      variants[variant],
      { resource, node },
      { cause, command, owners: [node] },
    );
  switch (kind) {
    case 'stops':
    case 'pinned':
      return createRebootWouldStopProblem(resource, node);
    case 'hangs':
      return reportHangingShutdown(node, state);
    case 'twice':
      return createRebootWouldDuplicateProblem(resource, node, otherNode);
    case 'fences':
      return createProblem(
        variants.fences,
        { node },
        {
          cause: `Pacemaker would fence ${otherNode} during the reboot`,
          command: 'crm_mon --one-shot --inactive --failcounts',
          owners: [node],
        },
      );
    case 'remainsDown':
      return report(
        kind,
        `it would still be down, or lack an instance, after ${node} has returned, for example because it is unmanaged`,
        sh`crm_resource --why --resource ${resource}`,
      );
    case 'uncertain':
      return createProblem(
        variants.uncertain,
        { resource, node },
        {
          cause: `the outcome is unknown, because it depends on a rule about ${attribute ? `the node attribute ${attribute}, which` : 'a node attribute that'} a resource agent may change after the takeover, or may not set again after the reboot`,
          command: 'crm_mon --one-shot --show-node-attributes',
          rebootRefusal: {
            nextStep:
              'Check what the rule does after the takeover, then repeat the command with --accept-unknown.',
          },
          owners: [node],
        },
      );
    case 'degraded':
      return {
        ...report(
          kind,
          describeLostInstance(resource, otherNode, state),
          'crm_mon --one-shot --inactive --failcounts',
        ),
        rebootRefusal: { permanent: !mayInstanceReturn(resource, otherNode, state) },
      };
  }
}

/** Whether a lost instance only lacks its promotion score, or a healthy node. Agents set both. */
const mayInstanceReturn = (id: string, node: string, state: PacemakerState): boolean =>
  findNodeByName(state, node)?.unhealthy === true ||
  findResourceById(state, id)?.active.some(
    (each) => each.node === node && !each.failed,
  ) === true;

function describeLostInstance(id: string, node: string, state: PacemakerState): string {
  const { blocked, active = [] } = findResourceById(state, id) ?? {};
  return blocked && active.some((each) => each.node === node && each.failed)
    ? `its instance on ${node} has failed, and is blocked`
    : `it has already lost its instance on ${node}`;
}

function reportHangingShutdown(node: string, state: PacemakerState): Problem {
  const [blocker] = listResourcesOnNode(state, node).flatMap(
    (resource) => findUnmanagedDependentBlockingStop(resource, state) ?? [],
  );
  const { text, command } = blocker
    ? explainObstacleWithNextStep(blocker)
    : {
        text: 'a resource on the node cannot stop, because it or a dependent resource is blocked or unmanaged',
        command: 'crm_mon --one-shot',
      };
  return createProblem(
    PacemakerRebootUnsafe.hangs,
    { node },
    { cause: text, command, owners: [node] },
  );
}

/**
 * Reports that a node is unsafe to reboot because it cannot be fenced, which Pacemaker must
 * do if a resource fails to stop during the shutdown. A node without resources is not
 * reported, because it has nothing to stop.
 */
function* findUnfenceableNode(node: string, state: PacemakerState): Iterable<Problem> {
  const obstacle = findFencingObstacle(node, state);
  if (obstacle === undefined || !isCertain(obstacle)) return;
  if (listResourcesOnNode(state, node).length === 0) return;
  const { text, command } = explainObstacleWithNextStep(obstacle);
  yield createProblem(
    PacemakerRebootUnsafe.unfenceable,
    { node },
    { cause: text, command, owners: [node] },
  );
}
