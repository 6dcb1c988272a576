import { createCheckDefiners } from '../../../model/check-finder.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../../util/time.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

const { defineCheck, defineCheckVariants } =
  createCheckDefiners<PacemakerCheckInputs>();

/** Fails when a resource that should be running is stopped, blocked or failed. */
export const PacemakerResourceDown = defineCheckVariants(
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
    needs: ['serviceProblems'],
    find: ({ serviceProblems }) => serviceProblems,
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
export const PacemakerResourceStarting = defineCheckVariants(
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
    needs: ['serviceProblems'],
    find: ({ serviceProblems }) => serviceProblems,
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
export const PacemakerFailoverNotReady = defineCheck({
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
  needs: ['serviceProblems'],
  needsToResolve: ['simulation', 'localPrediction'],
  find: ({ serviceProblems }) => serviceProblems,
});

/** Fails when the exporter cannot determine whether a resource could fail over. */
export const PacemakerFailoverUnknown = defineCheck({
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
  needs: ['serviceProblems'],
  find: ({ serviceProblems }) => serviceProblems,
});
