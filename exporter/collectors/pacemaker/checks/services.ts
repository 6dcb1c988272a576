import { CheckList } from '../../../model/check-finder.ts';
import { showsVotes } from '../../../model/next-step.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { ServiceAssessment } from '../services/assessment.ts';
import { listFallbackNodes } from '../services/failed-failover.ts';
import type { ServiceWithStatus } from '../services/services.ts';
import type { PacemakerState } from '../state.ts';
import { allowForExpiry } from './expiry.ts';
import type { PacemakerCheckInputs } from './inputs.ts';
import { createServiceDetailsReader, type ServiceDetails } from './service-details.ts';

/** The checks of services. The status of a service decides which one it fails. */
export const serviceChecks = new CheckList<PacemakerCheckInputs>();

/** Fails when a resource that should be running is stopped, blocked or failed. */
export const PacemakerResourceDown = serviceChecks.defineVariants(
  {
    id: 'PacemakerResourceDown',
    severity: 'critical',
    forSeconds: 2 * MINUTE_SECONDS,
    labels: ['resource'],
    concernsService: true,
    impact: 'Clients may be unable to use {resource}.',
    inhibitedBy: [
      ...NO_STABLE_QUORUM_INHIBITORS,
      { id: 'PacemakerResourceStarting', equal: 'resource' },
    ],
    rebootRefusal: {
      nodes: {
        chosenByProblem: 'the nodes that run a part of {resource}, or could start it',
      },
      kind: 'harmful',
      permanent: false,
    },
    // The simulation is not needed: a running resource passes, and a stopped one is reported
    // as moving meanwhile, which suppresses this check for that resource alone.
    needs: ['assessment'],
    find: ({ assessment }) => findServiceProblems(assessment),
  },
  {
    stopped: {
      // It can still run on a node that is cut off, or has left in maintenance mode.
      summary: '{resource} is not running on any online node',
    },
    blocked: {
      summary: '{resource} is blocked',
      impact: 'Pacemaker cannot stop {resource}, so it does not recover it.',
    },
    failed: {
      summary: '{resource} has failed',
    },
    partial: {
      summary: '{resource} is only partly running',
      impact: 'Clients cannot use the members of {resource} that are stopped.',
    },
    unpromoted: {
      summary: '{resource} has no promoted instance',
      impact: 'Clients that need the primary of {resource} cannot use it.',
    },
  },
);

/**
 * Health check that fails while a resource is starting or moving. Its alert fires only if
 * that does not finish within the alert delay.
 */
export const PacemakerResourceStarting = serviceChecks.defineVariants(
  {
    id: 'PacemakerResourceStarting',
    severity: 'critical',
    pendingSeverity: 'warning',
    forSeconds: 15 * MINUTE_SECONDS,
    labels: ['resource'],
    concernsService: true,
    impact: 'Clients may be unable to use {resource} until it has started.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    needs: ['assessment'],
    find: ({ assessment }) => findServiceProblems(assessment),
  },
  {
    starting: {
      summary: '{resource} is still starting',
    },
    moving: {
      summary: '{resource} may still be moving',
    },
  },
);

/** Fails when a running resource would not start elsewhere if its node failed. */
export const PacemakerFailoverNotReady = serviceChecks.define({
  id: 'PacemakerFailoverNotReady',
  followsAbsenceOf: 'anyNode',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  forSecondsDuringPlannedWork: 72 * HOUR_SECONDS,
  labels: ['resource', 'node'],
  concernsService: true,
  summary: '{resource} cannot fail over',
  impact: 'The resource could stay down if {node} failed.',
  inhibitedBy: [
    ...NO_STABLE_QUORUM_INHIBITORS,
    { id: 'PacemakerFailoverUnknown', equal: 'resource' },
  ],
  rebootRefusal: {
    nodes: {
      chosenByProblem:
        '{node}, unless the simulation shows that a clean reboot does no harm',
    },
    kind: 'harmful',
    permanent: true,
  },
  needs: ['assessment'],
  needsToResolve: ['simulation', 'localPrediction'],
  find: ({ assessment }) => findServiceProblems(assessment),
});

/** Fails when the exporter cannot determine whether a resource could fail over. */
export const PacemakerFailoverUnknown = serviceChecks.define({
  id: 'PacemakerFailoverUnknown',
  severity: 'unknown',
  pendingSeverity: 'info',
  forSeconds: HOUR_SECONDS,
  // It fails after each change of the cluster until the next prediction, which must not add up.
  pendingFlapWindowSeconds: 0,
  labels: ['resource'],
  concernsService: true,
  summary: 'Failover of {resource} is uncertain',
  impact: 'The resource might stay down if its node failed.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    nodes: {
      chosenByProblem:
        'the nodes that run {resource}, unless the simulation shows that a clean reboot does no harm',
    },
    kind: 'unknown',
    permanent: false,
  },
  needs: ['assessment'],
  find: ({ assessment }) => findServiceProblems(assessment),
});

/** Reports the services that are down, starting or moving, or that could not fail over. */
export const findServiceProblems: (
  assessment: ServiceAssessment,
) => readonly Problem[] = memoizeFinder((assessment) => {
  const { state, services } = assessment;
  const readDetails = createServiceDetailsReader(assessment);
  return allowForExpiry(
    state,
    services.flatMap(
      (service) => findServiceProblem(state, service, readDetails(service)) ?? [],
    ),
  );
});

function findServiceProblem(
  state: PacemakerState,
  service: ServiceWithStatus,
  { owners, blocksRebootOf, forSeconds }: ServiceDetails,
): Problem | undefined {
  const { name: resource, status } = service;
  const { kind, node, cause, command = 'crm_mon --one-shot' } = status;
  const details = { cause, command, blocksRebootOf, owners };
  switch (kind) {
    case 'stopped':
    case 'blocked':
    case 'failed':
    case 'partial':
    case 'unpromoted':
      return createProblem(
        PacemakerResourceDown[kind],
        { resource },
        {
          ...details,
          forSeconds,
          ...blockFallbackNodes(state, service, blocksRebootOf),
          ...(status.isRetrying && { blocksRebootOf: 'all' }),
        },
      );
    case 'starting':
    case 'moving':
      return createProblem(
        PacemakerResourceStarting[kind],
        { resource },
        { cause, command },
      );
    case 'notReady':
      return createProblem(
        PacemakerFailoverNotReady,
        { resource, node: node ?? '' },
        {
          ...details,
          forSeconds,
          followsFromQuorumLoss: showsVotes(command),
          rebootRefusal: status.mayPass ? { permanent: false } : undefined,
        },
      );
    case 'failoverUnknown':
      // An exporter with `metrics-only` sends no report, and CorosyncExporterDown covers one
      // that has failed. Unknown votes are no fault, as in CorosyncQuorumMarginUnknown.
      return createProblem(
        PacemakerFailoverUnknown,
        { resource },
        {
          ...details,
          forSeconds:
            status.lacksPeerReport || status.isQuorumUnknown ? Infinity : undefined,
          rebootRefusal: status.rebootNextStep
            ? { permanent: true, nextStep: status.rebootNextStep }
            : undefined,
        },
      );
    case 'unjudged':
      // The operator can do nothing about it, and a blocker of its own refuses the reboots.
      return createProblem(
        PacemakerFailoverUnknown,
        { resource },
        { ...details, forSeconds: Infinity, blocksRebootOf: [] },
      );
    // PacemakerCloneDegraded and PacemakerResourceDuplicate report these three kinds.
    case 'degraded':
    case 'lacksReplica':
    case 'duplicate':
    case 'disabled':
    case 'stoppedIntentionally':
    case 'unpromotedIntentionally':
    case 'pinned':
    case 'ready':
      return undefined;
  }
}

/** Extends the refusal of reboots to the nodes that could run a service which is down. */
function blockFallbackNodes(
  state: PacemakerState,
  service: ServiceWithStatus,
  blockedNodes: readonly string[],
): Pick<Problem, 'blocksRebootOf' | 'rebootRefusal'> | undefined {
  const nodes = listFallbackNodes(service, state).filter(
    ({ name }) => !blockedNodes.includes(name),
  );
  const [first] = nodes;
  if (first === undefined) return undefined;
  return {
    blocksRebootOf: [...blockedNodes, ...nodes.map(({ name }) => name)],
    rebootRefusal: {
      permanent: first.isPermanent,
      nextStep: first.command,
    },
  };
}
