import type { CheckDefinition } from '../../../model/check.ts';
import { CheckList } from '../../../model/check-finder.ts';
import type { ClusterEvent } from '../../../model/event.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { formatList } from '../../../util/text.ts';
import { HOUR_SECONDS, MINUTE_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
import { NO_STABLE_QUORUM_INHIBITORS } from '../../inhibitors.ts';
import { explainObstacleWithNextStep } from '../causes.ts';
import { findLastFailure, findResourceById } from '../lookup.ts';
import { SCORE_INFINITY } from '../parse/values.ts';
import {
  createFailureObstacle,
  isFenceDevice,
  isUnmanaged,
} from '../resource-status.ts';
import type { ServiceAssessment } from '../services/assessment.ts';
import { getServiceName } from '../services/service-groups.ts';
import type { PacemakerState } from '../state.ts';
import type { PacemakerCheckInputs } from './inputs.ts';

/** The checks of resources that keep failing, run twice or are configured wrongly. */
export const resourceChecks = new CheckList<PacemakerCheckInputs>();

/** Long enough for the operator to find an incident of the night on the next day. */
const PAST_DUPLICATE_MS = 24 * HOUR_SECONDS * 1000;

/** How many errors of crm_verify a cause quotes. */
const MAX_QUOTED_ERRORS = 3;

/** Fails when a resource has failed at least twice on a node, most recently within the last hour. */
export const PacemakerResourceFailing = resourceChecks.define({
  id: 'PacemakerResourceFailing',
  severity: 'warning',
  forSeconds: 0,
  labels: ['resource', 'node'],
  summary: '{resource} keeps failing on {node}',
  impact: 'Each failure can interrupt {resource}.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'The resource is running again, or else PacemakerResourceDown refuses.',
  },
  needs: ['status', 'time'],
  find: ({ status, time }, check) => findRepeatedFailures(status, time, check),
});

/**
 * Reports the resources that have failed repeatedly on a node, most recently within the
 * hour before `nowMs`. They may be running again.
 */
export function* findRepeatedFailures(
  state: PacemakerState,
  nowMs: number,
  check: CheckDefinition<'resource' | 'node'>,
): Iterable<Problem> {
  for (const {
    resource: id,
    node,
    count,
    wasStoppedBeforeDemotion,
  } of state.failures) {
    // One crash of a primary fails its monitor, and then its demotion.
    const separateFailures = wasStoppedBeforeDemotion ? count - 1 : count;
    // A single failed start or stop sets the fail count to INFINITY.
    if (separateFailures < 2 || count >= SCORE_INFINITY) continue;
    const failure = findLastFailure(state, id, [node]);
    if (!failure || nowMs - failure.time > 1000 * HOUR_SECONDS) continue;
    const resource = findResourceById(state, id);
    // Pacemaker also counts each stop and each change of role by the operator.
    if (resource && isUnmanaged(resource)) continue;
    const obstacle = createFailureObstacle(state, id, node);
    const { text, command } = explainObstacleWithNextStep(obstacle);
    yield createProblem(
      check,
      { resource: id, node },
      { cause: `most recently, ${text}`, command },
    );
  }
}

/** Fails when crm_verify, Pacemaker's own check of the configuration, reports errors. */
export const PacemakerConfigInvalid = resourceChecks.define({
  id: 'PacemakerConfigInvalid',
  severity: 'warning',
  forSeconds: 15 * MINUTE_SECONDS,
  labels: [],
  summary: "Pacemaker's configuration has errors",
  impact:
    'Pacemaker ignores the invalid parts or uses defaults, so it may not act as intended after a failure.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because:
      'The simulation of the reboot uses the same configuration, so it shows what the errors do.',
  },
  // crm_verify runs after the simulation, so its errors may be those of an earlier CIB.
  needs: ['simulation', 'crmVerifyErrors'],
  find: ({ crmVerifyErrors }, check) => findCrmVerifyErrors(crmVerifyErrors, check),
});

/** Reports the errors that crm_verify has found in the CIB. */
export function* findCrmVerifyErrors(
  crmVerifyErrors: readonly string[],
  check: CheckDefinition<never>,
): Iterable<Problem> {
  if (crmVerifyErrors.length === 0) return;
  const quoted = crmVerifyErrors
    .slice(0, MAX_QUOTED_ERRORS)
    .map((error) => `"${error}"`);
  const more = crmVerifyErrors.length > quoted.length ? ', and more' : '';
  yield createProblem(
    check,
    {},
    {
      cause: `crm_verify reports ${quoted.join(', ')}${more}`,
      command: 'crm_verify --live-check --verbose',
    },
  );
}

/** Fails when a resource is active or promoted on more nodes than allowed. */
export const PacemakerResourceDuplicate = resourceChecks.defineVariants(
  {
    id: 'PacemakerResourceDuplicate',
    severity: 'critical',
    forSeconds: 2 * MINUTE_SECONDS,
    labels: ['resource'],
    concernsService: true,
    impact: 'The instances can write to the same data and corrupt it.',
    inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
    rebootRefusal: { nodes: 'all', kind: 'harmful', permanent: false },
    needs: ['assessment'],
    find: ({ assessment }, check) => findMultipleActiveProblems(assessment, check),
  },
  {
    active: {
      summary: '{resource} is running on several nodes',
    },
    promoted: {
      summary: '{resource} is promoted on several nodes',
    },
  },
);

/**
 * Reports the services that are active or promoted on too many nodes. That happens after a
 * takeover without fencing, and with `multiple-active=block` Pacemaker does not correct it.
 */
export const findMultipleActiveProblems = memoizeFinder(function* (
  { services }: ServiceAssessment,
  check: Record<'active' | 'promoted', CheckDefinition<'resource'>>,
): Iterable<Problem> {
  for (const { name, resources, status } of services) {
    if (status.kind !== 'duplicate') continue;
    const affected = resources.filter(({ duplicates = [] }) => duplicates.length > 0);
    const nodes = [
      ...new Set(affected.flatMap((each) => each.duplicates ?? [])),
    ].sort();
    const variant = affected.some(({ promotable }) => promotable)
      ? 'promoted'
      : 'active';
    yield createProblem(
      check[variant],
      { resource: name },
      {
        cause: `it is ${variant} on ${formatList(nodes)} at the same time`,
        command:
          'crm_mon --one-shot   # then see PacemakerResourceDuplicate in the alert reference',
      },
    );
  }
});

/** Fails for a day after Pacemaker has found a resource active or promoted on too many nodes. */
export const PacemakerResourceRanTwice = resourceChecks.define({
  id: 'PacemakerResourceRanTwice',
  severity: 'warning',
  forSeconds: 0,
  labels: ['resource'],
  concernsService: true,
  summary: '{resource} was found on several nodes at once',
  impact:
    'Its data can be corrupt, or can lack the writes of one node. Check the data.',
  inhibitedBy: [
    ...NO_STABLE_QUORUM_INHIBITORS,
    { id: 'PacemakerResourceDuplicate', equal: 'resource' },
  ],
  reportsPastEvent: true,
  rebootRefusal: {
    kind: 'none',
    because:
      'It reports a past event, and PacemakerResourceDuplicate refuses while the overlap lasts.',
  },
  needs: ['status', 'events', 'time'],
  find: ({ status, events, time }, check) =>
    findPastDuplicates(status, events, time, check),
});

/**
 * Reports the services that were recently active or promoted on too many nodes. Pacemaker
 * corrects that within seconds and keeps no record, so only the event history shows it.
 */
export function* findPastDuplicates(
  state: PacemakerState,
  events: readonly ClusterEvent[],
  nowMs: number,
  check: CheckDefinition<'resource'>,
): Iterable<Problem> {
  const reported = new Set<string>();
  for (const event of events) {
    if (event.kind !== 'duplicate' || Math.abs(nowMs - event.time) >= PAST_DUPLICATE_MS)
      continue;
    const resource = findResourceById(state, event.resource);
    const service = resource && getServiceName(resource);
    if (service === undefined || reported.has(service)) continue;
    reported.add(service);
    const time = new Date(event.time).toISOString().slice(11, 16);
    yield createProblem(
      check,
      { resource: service },
      {
        cause: `at ${time} UTC, Pacemaker found it on both ${event.node} and ${event.other}`,
        command: 'corosync-exporter history   # shows what led to it',
        owners: [event.node],
      },
    );
  }
}

/** Fails when a resource has no recurring monitor operation. */
export const PacemakerMonitorMissing = resourceChecks.define({
  id: 'PacemakerMonitorMissing',
  severity: 'info',
  labels: ['resource'],
  summary: '{resource} has no recurring monitor',
  impact: 'Pacemaker does not notice if it crashes.',
  inhibitedBy: NO_STABLE_QUORUM_INHIBITORS,
  rebootRefusal: {
    kind: 'none',
    because: 'Pacemaker stops and starts the resource without a recurring monitor.',
  },
  // The first monitor runs a moment after the start.
  needs: ['status', 'simulation'],
  find: ({ status }, check) => findResourcesWithoutMonitor(status, check),
});

/**
 * Reports the resources that have no recurring monitor operation. If such a resource crashes,
 * Pacemaker does not notice, and crm_mon still shows it as started.
 */
export const findResourcesWithoutMonitor = memoizeFinder(function* (
  state: PacemakerState,
  check: CheckDefinition<'resource'>,
): Iterable<Problem> {
  for (const resource of state.resources) {
    if (!resource.lacksMonitor || isFenceDevice(resource)) continue;
    const roles = resource.promotable ? ' for each role' : '';
    yield createProblem(
      check,
      { resource: resource.id },
      {
        cause: 'its operation history has no monitor with an interval',
        command: `${sh`crm_resource --query-xml --resource ${resource.id}`}   # needs <op name="monitor" interval="10s"/>${roles}`,
      },
    );
  }
});
