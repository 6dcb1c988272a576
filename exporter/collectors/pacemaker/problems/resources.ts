import type { CheckDefinition } from '../../../model/check.ts';
import type { ClusterEvent } from '../../../model/event.ts';
import { createProblem, type Problem } from '../../../model/problem.ts';
import { sh } from '../../../util/shell.ts';
import { formatList } from '../../../util/text.ts';
import { HOUR_SECONDS } from '../../../util/time.ts';
import { memoizeFinder } from '../../component-checks.ts';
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

/** Long enough for the operator to find an incident of the night on the next day. */
const PAST_DUPLICATE_MS = 24 * HOUR_SECONDS * 1000;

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
